package annotation

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/charset"
	"pupil/internal/data/labelfile"
)

const (
	imageWords = `(all|raw|jpe?g|png)?[ _-]?(images?|imgs?|pictures|photos|frames|originals?)|img_dir`
	labelWords = `masks?|labels?|annotations?|annot|anns?|ann_dir|ground[ _-]?truths?|gt|segs?|segmentation\w*|trimaps`
	splitWords = `((?:train|training|val|valid|validation|test|testing)[ _-]?)?`
)

// The names of folders and files say what is an image and what is its label, as train_masks/1.png and 1_mask.png do.
var (
	imageFolder  = regexp.MustCompile(`^` + splitWords + `(` + imageWords + `)$`)
	labelFolder  = regexp.MustCompile(`^` + splitWords + `(` + labelWords + `)$`)
	maskSuffix   = regexp.MustCompile(`[ ._-](mask|seg|segmentation|label|labels|gt|l)$`)
	objectFolder = regexp.MustCompile(`(?i)(^|/)SegmentationObject/`) // VOC's masks with a number for each object
)

// Results of looking for an image, besides its number.
const (
	missing = -1
	several = -2
)

// pairing finds the image that a label file is named after.
type pairing struct {
	byPlace, byName map[string]int
	folders         map[string]folder
}

// folder is what the path of a folder says.
type folder struct {
	place  string // without the words for images and labels, so that images/train and train_masks have the same
	labels bool   // it has a word for labels
}

func newPairing(images []File) *pairing {
	p := &pairing{byPlace: map[string]int{}, byName: map[string]int{}, folders: map[string]folder{}}
	for i, f := range images {
		place, name := p.folder(f).place, baseName(f)
		for _, key := range []string{name, stem(name)} {
			enter(p.byPlace, place+"/"+key, i)
			enter(p.byName, key, i)
		}
	}
	return p
}

func enter(images map[string]int, key string, i int) {
	if other, taken := images[key]; taken && other != i {
		i = several
	}
	images[key] = i
}

func baseName(f File) string { return strings.ToLower(charset.Compose(path.Base(f.Path))) }

func stem(name string) string { return strings.TrimSuffix(name, filetype.Ending(name)) }

func (p *pairing) folder(f File) folder {
	dir := path.Dir(f.Path)
	found, known := p.folders[dir]
	if known {
		return found
	}
	for name := range strings.SplitSeq(strings.ToLower(charset.Compose(dir)), "/") {
		if m := labelFolder.FindStringSubmatch(name); m != nil {
			name, found.labels = m[1], true
		} else if m := imageFolder.FindStringSubmatch(name); m != nil {
			name = m[1]
		}
		if labelfile.IsSplit(name) {
			name, _ = labelfile.SplitOf(name)
		}
		found.place = path.Join(found.place, name)
	}
	found.place = path.Clean(found.place)
	p.folders[dir] = found
	return found
}

// names lists what a label file's image may be called: 1.txt, 1.jpg.json and 1_mask.png all belong to 1.jpg.
func names(label File) []string {
	name := stem(baseName(label))
	return slices.Compact([]string{name, maskSuffix.ReplaceAllString(name, "")})
}

// beside finds a label's image in the corresponding folder.
func (p *pairing) beside(label File) int {
	for _, name := range names(label) {
		if i, ok := p.byPlace[p.folder(label).place+"/"+name]; ok {
			return i
		}
	}
	return missing
}

// exactly finds an image by its own path.
func (p *pairing) exactly(image File) int {
	if i, ok := p.byPlace[p.folder(image).place+"/"+baseName(image)]; ok {
		return i
	}
	return missing
}

// find is like beside, but also takes the only image of that name, unless it is in another split.
func (p *pairing) find(label File, images []File) int {
	if i := p.beside(label); i != missing {
		return i
	}
	for _, name := range names(label) {
		if i, ok := p.byName[name]; ok && (i == several || !differ(SplitOf(label.Path), SplitOf(images[i].Path))) {
			return i
		}
	}
	return missing
}

func differ(a, b string) bool { return a != "" && b != "" && a != b }

// SplitOf is the split that one of a file's folders is named after, or "".
func SplitOf(file string) string {
	for name := range strings.SplitSeq(strings.ToLower(path.Dir(file)), "/") {
		if m := labelFolder.FindStringSubmatch(name); m != nil {
			name = m[1]
		}
		if split, rest := labelfile.SplitOf(strings.TrimPrefix(name, "obj_")); split != "" && rest == "" { // Darknet has obj_train_data
			return split
		}
	}
	return ""
}

// Masks finds the masks among image files. A mask is in a folder such as masks, or has a name such as 1_mask.png. Since a class may be called mask too,
// some must be named after an image, and, unless masks are expected, look like masks.
func Masks(ctx context.Context, files []File, expected bool) []File {
	p := &pairing{folders: map[string]folder{}}
	var inFolders, suffixed, plain []File
	for _, f := range files {
		switch name := stem(strings.ToLower(path.Base(f.Path))); {
		case p.folder(f).labels:
			inFolders = append(inFolders, f)
		case maskSuffix.MatchString(name[max(0, len(name)-len("_segmentation")):]):
			suffixed = append(suffixed, f)
		default:
			plain = append(plain, f)
		}
	}
	if len(plain) == len(files) {
		return nil
	}
	isMask := map[string]bool{}
	take := func(candidates []File, find func(File) int, sure bool) {
		paired := slices.DeleteFunc(slices.Clone(candidates), func(f File) bool { return find(f) == missing })
		if len(paired) > 0 && (sure || slices.ContainsFunc(paired[:min(3, len(paired))], func(f File) bool { return LooksLikeMask(ctx, f) })) {
			for _, f := range candidates {
				isMask[f.Path] = true
			}
		}
	}
	p = newPairing(plain)
	for _, group := range bySuffix(suffixed) {
		take(group, p.beside, false)
	}
	images := slices.DeleteFunc(slices.Concat(plain, suffixed), func(f File) bool { return isMask[f.Path] })
	if p = newPairing(images); expected {
		take(inFolders, func(f File) int { return p.find(f, images) }, true)
	} else {
		take(inFolders, p.beside, false)
	}
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool { return !isMask[f.Path] })
}

func bySuffix(files []File) map[string][]File {
	groups := map[string][]File{}
	for _, f := range files {
		suffix := maskSuffix.FindString(stem(baseName(f)))
		groups[suffix] = append(groups[suffix], f)
	}
	return groups
}

// claim reports whether a label file is the first for image i, and otherwise notes why it is not used.
func (s *Set) claim(i int, taken bool, where string) bool {
	switch {
	case i == missing:
		s.remarks.add(strayLabel, where)
	case i == several:
		s.remarks.add(unclearLabel, where)
	case taken:
		s.remarks.add(secondLabel, where)
	}
	return i >= 0 && !taken
}
