package source

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/spelling"
)

const layoutFolders = "a folder for each class"

// fromClassFolders labels the images in ROOT/CLASS/... by their folder. If all are directly in ROOT, they get no labels. Classes are sorted by name unless
// they are given.
func fromClassFolders(_ context.Context, c *contents, o Options) (*Source, error) {
	c.source.Layout = layoutFolders
	if c.flat() || o.from == None {
		c.source.Layout = "images without labels"
	} else if c.folder != "" && c.split == "" {
		c.source.Layout += ", in " + c.folder
	}
	if o.divide && o.from == "" && c.train == nil {
		if err := c.checkClassFolders(); err != nil {
			return nil, err
		}
	}
	if c.train != nil && c.flat() {
		o.Classes = nil // a test set often has no labels
	}
	var sorted, runs []int
	var paths, raw []string
	strays := hasStrays(c.paths)
	c.brief = c.brief && (o.kind().ByClass || o.from == None || c.flat()) // copies share the tags of their folders
	for i, more := range c.runs(func(int, int) bool { return true }) {
		p := c.paths[i]
		switch outside := !strings.Contains(p, "/"); {
		case o.from == None || outside && (o.Loose || o.Named && !strays):
			c.addRun(i, more, charset.Escape(p), -1)
		case strays && outside:
			c.source.Refused = append(c.source.Refused, imagefile.Refusal{Origin: c.origin(i), Reason: strayImage})
		default:
			sorted, runs, paths, raw = append(sorted, i), append(runs, more), append(paths, p), append(raw, c.raw[c.at[i]])
		}
	}
	names, labels, classes, err := labelled(paths, raw, o.Classes)
	if err != nil {
		return nil, err
	}
	for at, i := range sorted {
		c.addRun(i, runs[at], names[at], labels[at])
	}
	c.source.Classes, c.source.Notes = classes, append(c.source.Notes, Lookalikes(classes)...)
	return c.source, nil
}

// fromSubfolders makes a source of images whose class is the folder that they are in, at any depth.
func fromSubfolders(_ context.Context, c *contents, o Options) (*Source, error) {
	if o.from != Subfolders || c.train != nil && c.flat() {
		return nil, nil
	}
	c.source.Layout = "the folder that an image is in is its class"
	return c.source, c.classify(o, func(i int) (string, string) {
		return spelling.Class(strings.TrimPrefix(path.Base(path.Dir(c.paths[i])), ".")), "it is in no folder"
	})
}

// labelled labels and names the images in class folders. paths are relative to the root and in UTF-8; raw has their original bytes.
func labelled(paths, raw, classes []string) (names []string, labels []int, all []string, err error) {
	inside, err := hasClasses(paths)
	if err != nil {
		return nil, nil, nil, err
	}
	switch {
	case inside && len(classes) == 0:
		classes = classNames(paths)
	case !inside && len(classes) > 0:
		return nil, nil, nil, errors.New("class names were given, but the images are not in class folders")
	}
	number := spelling.Labels(classes)
	free := spellings{}
	for i, p := range paths {
		rest, label := p, -1
		if len(classes) > 0 {
			var class string
			class, rest, _ = strings.Cut(p, "/")
			n, ok := number[spelling.Class(class)]
			if !ok && classname.Unlabelled(class) {
				n, rest = -1, p
			} else if !ok {
				return nil, nil, nil, fmt.Errorf("the folder %s is not one of the %d given classes", class, len(classes))
			}
			label = n
		}
		names, labels = append(names, free.take(label, charset.Escape(rest), raw[i])), append(labels, label)
	}
	return names, labels, classes, nil
}

const strayImage = "it is beside the class folders, and not in one"

// hasStrays reports whether the images outside the folders are so few that they are there by accident, as a dataset's preview is.
func hasStrays(paths []string) bool {
	const least = 4 // images in folders for each stray one
	outside := len(subset.Where(len(paths), func(i int) bool { return !strings.Contains(paths[i], "/") }))
	return outside > 0 && least*outside <= len(paths)-outside
}

// hasClasses reports whether the images are in folders of classes. All must, or none.
func hasClasses(paths []string) (bool, error) {
	inFolder := func(p string) bool { return strings.Contains(p, "/") }
	first := slices.IndexFunc(paths, inFolder)
	outside := slices.IndexFunc(paths, func(p string) bool { return !inFolder(p) })
	if first >= 0 && outside >= 0 {
		return false, fmt.Errorf("%s is in a class folder, but %s is not; move one of them",
			paths[first], paths[outside])
	}
	return first >= 0, nil
}

func classNames(paths []string) []string {
	var names []string
	for _, p := range paths {
		class, _, _ := strings.Cut(p, "/")
		if class = spelling.Class(class); len(names) == 0 || class != names[len(names)-1] {
			names = append(names, class)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// spellings maps the image names in use to their original paths.
type spellings map[string]string

// take returns a unique name for an image. It adds a number on a clash, which happens when two folders are one class.
func (s spellings) take(label int, name, from string) string {
	ending := path.Ext(name)
	stem := strings.TrimSuffix(name, ending)
	for n := 2; ; n++ {
		key := fmt.Sprint(label, "/", name)
		if other, taken := s[key]; !taken || other == from {
			s[key] = from
			return name
		}
		name = fmt.Sprintf("%s-%d%s", stem, n, ending)
	}
}
