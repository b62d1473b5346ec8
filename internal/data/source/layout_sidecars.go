package source

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"pupil/augment/filetype"
	"pupil/internal/base/subset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/pairing"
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

// beside returns for each image of a view the file in its own folder that is named after it, or "". A name with the image's ending comes first. One
// without serves every image of that name, such as a.jpg and a.heic.
func (c *contents) beside(files []string) []string {
	found, byEnding := make([]string, len(c.at)), map[string][]int{}
	for i, at := range c.at {
		byEnding[filetype.Ending(c.raw[at])] = append(byEnding[filetype.Ending(c.raw[at])], i)
	}
	for _, images := range byEnding {
		paths := subset.Pick(c.raw, subset.Pick(c.at, images))
		for k, i := range pairing.New("", paths).PairFiles(files) {
			if i >= 0 && path.Dir(files[k]) == path.Dir(paths[i]) && len(files[k]) > len(found[images[i]]) {
				found[images[i]] = files[k]
			}
		}
	}
	return found
}

// fromSidecars makes a source of images in one folder that have their class in a file of the same name, as in an unpacked WebDataset.
func fromSidecars(ctx context.Context, c *contents, o Options) (*Source, error) {
	if o.from != "" || !o.divide || !c.flat() {
		return nil, nil
	}
	var found members
	folders := map[string]bool{}
	for _, at := range c.at {
		folders[path.Dir(c.raw[at])] = true
	}
	for _, l := range c.leaves {
		if place, stem, ok := classEnding(l.path); ok && l.sidecar && l.size <= maxMember && folders[path.Dir(l.path)] {
			data, err := c.tree.read(ctx, l.path, namesLimit)
			if err != nil && !errors.Is(err, imagefile.ErrImage) {
				return nil, err
			}
			found.add(place, stem+".txt", data)
		}
	}
	for place, classes := range found.classes {
		if 2*len(classes) < len(c.paths) || place >= certain && !repeated(classes) {
			continue
		}
		c.source.Layout = "classes in a " + classEndings[place] + " file for each image"
		c.used(classEndings[place], len(classes))
		files := c.beside(slices.Sorted(maps.Keys(classes)))
		return c.source, c.classify(o, func(i int) (string, string) {
			return classes[files[i]], "no " + classEndings[place] + " file has its class"
		})
	}
	return nil, nil
}
