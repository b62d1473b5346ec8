package annotation

import (
	"context"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/subset"
	"pupil/internal/data/pairing"
)

func stem(name string) string { return strings.TrimSuffix(name, filetype.Ending(name)) }

func paths(files []File) []string {
	all := make([]string, len(files))
	for i, f := range files {
		all[i] = f.Path
	}
	return all
}

// Masks finds the masks among image files. A mask is in a folder such as masks, or has a name such as 1_mask.png. Since a class may be called mask too,
// some must be named after an image, and, unless masks are expected, look like masks.
func Masks(ctx context.Context, files []File, expected bool) []File {
	byAffix, byKind, plain := suspects(files)
	if expected && len(plain) == len(files) {
		byAffix[""], plain = besidePhotographs(files)
	}
	if len(plain) == len(files) {
		return nil
	}
	isMask := map[string]bool{}
	take := func(candidates, images []File, sure bool) {
		if areMasks(ctx, candidates, images, sure) {
			for _, f := range candidates {
				isMask[f.Path] = true
			}
		}
	}
	for _, affix := range slices.Sorted(maps.Keys(byAffix)) {
		take(byAffix[affix], plain, false)
	}
	images := slices.Concat(append(slices.Collect(maps.Values(byAffix)), plain)...)
	images = slices.DeleteFunc(images, func(f File) bool { return isMask[f.Path] })
	slices.SortFunc(images, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		take(byKind[kind], images, expected && kind == "")
	}
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool { return !isMask[f.Path] })
}

// MayHaveMasks reports whether Masks could find any among the files of some paths. It takes no memory for each.
func MayHaveMasks(files []string, expected bool) bool {
	common, last := pairing.CommonFolder(files), ""
	for _, file := range files {
		if dir := path.Dir(file[len(common):]); dir != last {
			if _, labels := pairing.ForLabels(dir); labels {
				return true
			}
			last = dir
		}
		if pairing.Affix(file) != "" || expected && Lossy(file) != Lossy(files[0]) {
			return true
		}
	}
	return false
}

// besidePhotographs finds the files such as x.png that have only another ending than a photograph, x.jpg.
func besidePhotographs(files []File) (beside, others []File) {
	photographs := map[string]bool{}
	for _, f := range files {
		if Lossy(f.Path) {
			photographs[stem(f.Path)] = true
		}
	}
	for _, f := range files {
		if !Lossy(f.Path) && photographs[stem(f.Path)] {
			beside = append(beside, f)
		} else {
			others = append(others, f)
		}
	}
	return beside, others
}

var lossyName = regexp.MustCompile(`(?i)\.(jpe?g|webp|heic|avif)$`)

// Lossy reports whether a file's name is that of a format for photographs.
func Lossy(name string) bool { return lossyName.MatchString(name) }

// suspects groups the files whose folders, or else whose names, say that they are labels. Folders that hold all files say nothing.
func suspects(files []File) (byAffix, byKind map[string][]File, plain []File) {
	const most = 256 // kinds of folders
	type role struct {
		kind   string
		labels bool
	}
	byAffix, byKind = map[string][]File{}, map[string][]File{}
	roles, common := map[string]role{}, pairing.CommonFolder(paths(files))
	for _, f := range files {
		dir := path.Dir(f.Path[len(common):])
		r, known := roles[dir]
		if !known {
			r.kind, r.labels = pairing.ForLabels(dir)
			roles[dir] = r
		}
		if r.labels && (len(byKind) < most || byKind[r.kind] != nil) {
			byKind[r.kind] = append(byKind[r.kind], f)
		} else if affix := pairing.Affix(f.Path); affix != "" {
			byAffix[affix] = append(byAffix[affix], f)
		} else {
			plain = append(plain, f)
		}
	}
	return byAffix, byKind, plain
}

// areMasks reports whether some files are named after images, and look like their masks. In a folder that does not mirror the image's, a file must also
// look unlike the image.
func areMasks(ctx context.Context, files, images []File, sure bool) bool {
	const sample = 3
	if len(images) == 0 {
		return false
	}
	index := pairing.New("", paths(images))
	var paired []layer
	for _, reading := range readings(files) {
		if paired = reading.pair(index); len(paired) > 0 {
			break
		}
	}
	return len(paired) > 0 && sure || slices.ContainsFunc(subset.Spread(paired, sample), func(l layer) bool {
		image := images[l.image]
		mirrored := slices.Equal(pairing.Place(path.Dir(l.Path)), pairing.Place(path.Dir(image.Path)))
		return LooksLikeMask(ctx, l.File) && (mirrored || !LooksLikeMask(ctx, image))
	})
}

// Datasets that have several files for one mask, from the best for learning classes to those that are of no use.
var (
	maskVariants = []*regexp.Regexp{
		regexp.MustCompile(`(?i)_gt(fine|coarse)_labelTrainIds\.`), regexp.MustCompile(`(?i)_gt(fine|coarse)_labelIds\.`),
		regexp.MustCompile(`(?i)_gt(fine|coarse)_color\.`),
	}
	objectMask = regexp.MustCompile(`(?i)(^|/)SegmentationObject/|_gt(fine|coarse)_instance(Train)?Ids\.`) // with a number for each object
)

// withoutVariants keeps one kind of the masks of Cityscapes and Pascal VOC.
func withoutVariants(masks []File) []File {
	unused := []*regexp.Regexp{objectMask}
	for i, variant := range maskVariants {
		if slices.ContainsFunc(masks, func(f File) bool { return variant.MatchString(f.Path) }) {
			unused = append(unused, maskVariants[i+1:]...)
			break
		}
	}
	return slices.DeleteFunc(slices.Clone(masks), func(f File) bool {
		return slices.ContainsFunc(unused, func(kind *regexp.Regexp) bool { return kind.MatchString(f.Path) })
	})
}

// claim reports whether a label is the first for image i, and otherwise notes why it is not used.
func (s *Set) claim(i int, taken bool, where string) bool {
	switch {
	case i == pairing.Missing:
		s.remarks.add(strayLabel, where)
	case i == pairing.Elsewhere:
		s.remarks.add(foreignLabel, where)
	case i == pairing.Several:
		s.remarks.add(unclearLabel, where)
	case taken:
		s.remarks.add(secondLabel, where)
	}
	return i >= 0 && !taken
}
