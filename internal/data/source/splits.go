package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/data/annotation"
	"pupil/internal/data/splitname"
	"pupil/storage/location"
)

// Split is a part of a data set that its maker has put into a folder of its own.
type Split struct {
	Name  string // splitname.Train, Validation or Test
	Place string // path or URL of its folder, or of its file
}

var splitNames = []string{splitname.Train, splitname.Validation, splitname.Test}

// splitFolders are the usual names of the folders of splits, in lower case.
var splitFolders = map[string]string{
	"train": splitname.Train, "training": splitname.Train,
	"val": splitname.Validation, "valid": splitname.Validation, "validation": splitname.Validation, "dev": splitname.Validation,
	"test": splitname.Test, "testing": splitname.Test,
}

// SplitOf is the split that a folder of that name has, or "" if there is none.
func SplitOf(folder string) string { return splitFolders[strings.ToLower(folder)] }

// Splits returns a folder's splits, in the order train, val, test. It returns none unless every image is in a split's folder, train is among them, and no
// split occurs twice. So "train" next to "bus" is a class.
func Splits(ctx context.Context, place string) ([]Split, error) {
	t, err := openTree(ctx, place)
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", location.Redact(place), err)
	}
	if _, single, err := t.single(ctx); single || err != nil {
		return nil, err
	}
	leaves, _, err := listFiles(ctx, t)
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", location.Redact(place), err)
	}
	return splitsOf(place, leaves)
}

func splitsOf(place string, leaves []leaf) ([]Split, error) {
	if !slices.ContainsFunc(leaves, func(l leaf) bool { return l.image || IsTar(l.path) }) {
		return splitsAt(place, rawSets(leaves))
	}
	folders := map[string]string{} // by split
	for _, l := range leaves {
		if !l.image && !IsTar(l.path) {
			continue
		}
		folder, _, inside := strings.Cut(l.path, "/")
		split := SplitOf(folder)
		if other, taken := folders[split]; !inside || split == "" || taken && other != folder {
			return nil, nil
		}
		folders[split] = folder
	}
	return splitsAt(place, folders)
}

// splitsAt builds the splits from their folders or files under a place.
func splitsAt(place string, folders map[string]string) ([]Split, error) {
	if folders[splitname.Train] == "" || len(folders) < 2 {
		return nil, nil
	}
	var out []Split
	for _, name := range splitNames {
		if folder := folders[name]; folder != "" {
			at, err := location.Below(place, folder)
			if err != nil {
				return nil, err
			}
			out = append(out, Split{name, at})
		}
	}
	return out, nil
}

func (m Image) heldOut() bool { return annotation.HeldOut(m.split) }

// addSplit takes another word on an image's split. An image stays held out once anything says so.
func (m *Image) addSplit(split string) {
	if !m.heldOut() {
		m.split = cmp.Or(split, m.split)
	}
}

// splitByLists gives the source's images the splits that some files list them in, and returns the files that do.
func (c *contents) splitByLists(ctx context.Context, files []annotation.File, encoding string) ([]annotation.File, error) {
	images := c.source.Images
	paths := make([]string, len(images))
	for i, m := range images {
		paths[i] = m.path
	}
	listing := annotation.ListedSplits(ctx, c.tree.origin(""), paths, files, encoding)
	for i, split := range listing.Splits {
		images[i].addSplit(split)
	}
	for _, note := range listing.Notes {
		c.note("%s", note)
	}
	c.usedFiles(listing.Used)
	return listing.Used, listing.Unreadable
}
