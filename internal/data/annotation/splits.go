package annotation

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/pairing"
	"pupil/internal/data/splitname"
)

// FolderSplits returns the split that one of each image's folders is named after, or "". A name that says more, as coins_val does, needs a counterpart.
func FolderSplits(images []string) []string {
	trained, held, folders := map[string]bool{}, map[string]bool{}, map[string]string{}
	for _, image := range images {
		folders[path.Dir(image)] = ""
	}
	for dir := range folders {
		for _, name := range pairing.Place(dir) {
			split, rest := splitname.Of(name)
			trained[rest], held[rest] = trained[rest] || split == splitname.Train, held[rest] || HeldOut(split)
		}
	}
	for dir := range folders {
		folders[dir] = splitOfPath(dir+"/", func(rest string) bool { return trained[rest] && held[rest] })
	}
	splits := make([]string, len(images))
	for i, image := range images {
		splits[i] = folders[path.Dir(image)]
	}
	return splits
}

// HeldOut reports whether a split is one that is not trained on.
func HeldOut(split string) bool { return split != "" && split != splitname.Train }

// splitOfPath returns the split of a file's first folder that is named after one, and says nothing else unless allows, which may be nil, accepts the rest.
func splitOfPath(file string, allows func(rest string) bool) string {
	for _, name := range pairing.Place(path.Dir(file)) {
		if split, rest := splitname.Of(name); split != "" && (rest == "" || allows != nil && allows(rest)) {
			return split
		}
	}
	return ""
}

// Listing is what the files that come with a dataset say about its splits.
type Listing struct {
	Splits []string // by image; "" for none
	Used   []File
	Notes  []string

	Unreadable error // the charset.ErrEncoding of a file that may hold images out

	encoding string
	root     string
	images   []string
	index    *labelfile.Index
}

// ListedSplits reads the folders and lists that Ultralytics' data.yaml or Darknet's obj.data names, and lists such as ImageSets/Main/val.txt.
func ListedSplits(ctx context.Context, root string, images []string, files []File, encoding string) *Listing {
	l := &Listing{Splits: make([]string, len(images)), encoding: encoding, root: root, images: images}
	lists := where(files, func(f File) bool { return filetype.Ending(f.Path) == ".txt" && f.Size > 0 })
	named := map[string]bool{}
	if config, text, entries := l.readConfig(ctx, files); entries != nil {
		for _, split := range []string{splitname.Train, splitname.Test, splitname.Validation} {
			for _, entry := range entries[split] {
				found := l.take(ctx, split, path.Dir(config.Path), entry, lists)
				if named[split] = named[split] || found; !found && HeldOut(split) {
					l.checkName(config, text, entry)
					l.Notes = append(l.Notes, fmt.Sprintf("%s names %.200s as %s, but none of the images is there", config, entry, split))
				}
			}
		}
		if named[splitname.Train] && !slices.Contains(l.Splits, splitname.Train) {
			clear(l.Splits)
			l.Notes = append(l.Notes, fmt.Sprintf("%s names the training images for validation too, so its splits are not used", config))
		}
	}
	for _, split := range []string{splitname.Train, splitname.Test, splitname.Validation} {
		if !named[split] {
			l.takeByName(ctx, split, lists)
		}
	}
	return l
}

var darknetLine = regexp.MustCompile(`(?m)^\s*(train|valid)\s*=\s*(.*?)\s*$`)

// readConfig returns the paths that the first file with such keys gives for each split.
func (l *Listing) readConfig(ctx context.Context, files []File) (File, charset.Text, map[string][]string) {
	const most, largest = 16, 1 << 20
	configs := where(files, func(f File) bool {
		return slices.Contains([]string{".yaml", ".yml", ".data"}, filetype.Ending(f.Path)) && f.Size <= largest
	})
	slices.SortStableFunc(configs, func(a, b File) int { return cmp.Compare(strings.Count(a.Path, "/"), strings.Count(b.Path, "/")) })
	for _, f := range configs[:min(most, len(configs))] {
		data, _ := f.read(ctx) // without it, images are held out as usual
		text := charset.Read(data, l.encoding)
		data, entries := charset.Lines(text.Bytes), map[string][]string{}
		var keys map[string]yaml.Node
		if filetype.Ending(f.Path) != ".data" && yaml.Unmarshal(data, &keys) == nil && keys["names"].Kind != 0 {
			for _, key := range []string{"train", "val", "valid", "validation", "test"} {
				node, list := keys[key], []string{keys[key].Value}
				if node.Kind == yaml.SequenceNode && node.Decode(&list) != nil || node.Tag == "!!null" || node.Kind == 0 {
					continue
				}
				entries[splitname.Word(key)] = list
			}
		} else if filetype.Ending(f.Path) == ".data" {
			for _, m := range darknetLine.FindAllSubmatch(data, -1) {
				entries[splitname.Word(string(m[1]))] = []string{string(m[2])}
			}
		}
		if len(entries) > 0 {
			return f, text, entries
		}
	}
	return File{}, charset.Text{}, nil
}

// take puts the images of a folder or list into a split, and reports whether there are any. The path may be that of another machine, so it loses
// folders from its front until it exists.
func (l *Listing) take(ctx context.Context, split, near, entry string, lists []File) (found bool) {
	rest := strings.Trim(path.Clean("/"+strings.ReplaceAll(entry, `\`, "/")), "/")
	for first := true; rest != "" && (first || len(pairing.Place(rest)) > 0) && !found; first = false {
		for _, place := range []string{path.Join(near, rest), rest} {
			if at := slices.IndexFunc(lists, func(f File) bool { return f.Path == place }); at >= 0 {
				return l.read(ctx, split, lists[at], false)
			}
			for i, image := range l.images {
				if strings.HasPrefix(image, place+"/") {
					l.put(i, split)
					found = true
				}
			}
			if found {
				break
			}
		}
		_, rest, _ = strings.Cut(rest, "/")
	}
	return found
}

// takeByName reads the lists that are called after a split, as val.txt is. One whose name says more, as autosplit_val.txt does, must be the only one.
func (l *Listing) takeByName(ctx context.Context, split string, lists []File) {
	const most = 64
	var plain, others []File
	for _, f := range lists {
		name := stem(path.Base(f.Path))
		switch found, _ := splitname.Of(name); {
		case found != split || l.indexed().Paths().Namesakes(pairing.Label{Path: f.Path, File: true}) > 0:
		case splitname.Is(name) && !numbered.MatchString(name):
			plain = append(plain, f)
		default:
			others = append(others, f)
		}
	}
	for _, f := range plain[:min(most, len(plain))] {
		l.read(ctx, split, f, false)
	}
	if len(plain) == 0 && len(others) == 1 {
		l.read(ctx, split, others[0], true)
	} else if len(plain) == 0 && len(others) > 1 && len(others) <= most && HeldOut(split) {
		l.Notes = append(l.Notes, fmt.Sprintf("%s are not used as lists of held-out images; to use one, call it %s.txt", some(paths(others)), split))
	}
}

// numbered is the name of one of several folds, and not of a year's release.
var numbered = regexp.MustCompile(`(^|\D)\d{1,2}($|\D)`)

func (l *Listing) indexed() *labelfile.Index {
	if l.index == nil {
		l.index = labelfile.NewIndex(l.root, l.images)
	}
	return l.index
}

// read puts the images of a list into a split, and reports whether there are any. A doubtful list must consist mostly of them.
func (l *Listing) read(ctx context.Context, split string, list File, doubtful bool) bool {
	data, _ := list.read(ctx) // without it, images are held out as usual
	index, text := l.indexed(), charset.Read(data, l.encoding)
	images := index.Paths().Pair(func(yield func(pairing.Label) bool) {
		for line := range strings.Lines(string(charset.Lines(text.Bytes))) {
			name := strings.TrimSpace(line)
			if first, _, more := strings.Cut(name, " "); more && filetype.Picture(first) { // its mask or class follows
				name = first
			}
			if !doubtful && HeldOut(split) {
				l.checkName(list, text, name)
			}
			if label := (pairing.Label{Path: index.Spell(name), Near: path.Dir(list.Path), Split: split}); label.Path != "" && !yield(label) {
				return
			}
		}
	})
	found := where(images, func(i int) bool { return i >= 0 })
	if len(found) == 0 || doubtful && 2*len(found) < len(images) {
		return false
	}
	for _, i := range found {
		l.put(i, split)
	}
	l.Used = append(l.Used, list)
	return true
}

// checkName notes the first name that would be lost for its encoding.
func (l *Listing) checkName(f File, text charset.Text, name string) {
	if l.Unreadable != nil {
		return
	}
	if err := l.indexed().CheckName(text, name); err != nil {
		l.Unreadable = fmt.Errorf("%s: %w", f, err)
	}
}

// put keeps an image held out once any file says so, since trainval has the images of val too.
func (l *Listing) put(image int, split string) {
	if !HeldOut(l.Splits[image]) {
		l.Splits[image] = split
	}
}
