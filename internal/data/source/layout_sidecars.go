package source

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"pupil/augment/filetype"
	"pupil/internal/data/labelfile"
)

// sidecarKey is what an image and the file that describes it have in common: 1.jpg, and 1.txt or 1.jpg.json in any folder.
func sidecarKey(name string) string {
	stem := withoutEnding(path.Base(name))
	if isImage(stem) {
		return withoutEnding(stem)
	}
	return stem
}

// findSidecars marks the files that describe one image each.
func (c *contents) findSidecars() {
	var images map[string]bool
	for i, l := range c.leaves {
		if l.image || !slices.Contains([]string{".txt", ".xml", ".json", ".cls", ".class"}, filetype.Ending(l.path)) {
			continue
		}
		if images == nil {
			images = make(map[string]bool, len(c.raw))
			for _, p := range c.raw {
				images[sidecarKey(p)] = true
			}
		}
		c.leaves[i].sidecar = images[sidecarKey(l.path)]
	}
}

// sidecarBoxes returns ErrBoxes if the first sidecars have boxes.
func (c *contents) sidecarBoxes(ctx context.Context) error {
	left := 8
	for _, l := range c.leaves {
		if !l.sidecar || l.size == 0 {
			continue
		}
		if data, err := c.tree.read(ctx, l.path, namesLimit); err == nil && labelfile.HasBoxes(data) {
			return fmt.Errorf("%s: %w", c.tree.origin(l.path), labelfile.ErrBoxes)
		}
		if left--; left == 0 {
			break
		}
	}
	return nil
}

// fromSidecars makes a source of images in one folder that have their class in a file of the same name, as in an unpacked WebDataset.
func fromSidecars(ctx context.Context, c *contents, o Options) (*Source, error) {
	if o.from != "" || !o.divide || !c.flat() {
		return nil, nil
	}
	var found members
	for _, l := range c.leaves {
		if place, stem, ok := classEnding(l.path); ok && l.sidecar && l.size <= maxMember && path.Dir(l.path) == path.Dir(c.raw[c.at[0]]) {
			data, err := c.tree.read(ctx, l.path, namesLimit)
			if err != nil && !errors.Is(err, ErrImage) {
				return nil, err
			}
			found.add(place, sidecarKey(stem+".txt"), data)
		}
	}
	for place, classes := range found.classes {
		if 2*len(classes) < len(c.paths) || place >= certain && !repeated(classes) {
			continue
		}
		c.source.Layout = "classes in a " + classEndings[place] + " file for each image"
		c.used(classEndings[place], len(classes))
		return c.source, c.classify(o, func(i int) (string, string) {
			return classes[sidecarKey(c.raw[c.at[i]])], "no " + classEndings[place] + " file has its class"
		})
	}
	return nil, nil
}
