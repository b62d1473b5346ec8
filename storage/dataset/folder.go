package dataset

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/charset"
	"pupil/internal/picture"
)

// oldNames is a note about names of files or classes that are not UTF-8.
func oldNames(taken charset.Text) []string {
	if taken.Encoding == "" {
		return nil
	}
	return []string{fmt.Sprintf("names that are not UTF-8 are read as %s; write them in UTF-8 if that is wrong", taken)}
}

// fromFolder makes a source of a folder of images: those of ROOT/CLASS/... with the class as label, or, when no image lies in
// a folder of its own, those of ROOT with the classes of a table, or without labels. Classes are sorted by name unless they are given.
func fromFolder(ctx context.Context, t tree, place string, leaves []leaf, refused []Refusal, o SourceOptions) (*Source, error) {
	s := &Source{Place: t.origin(""), Refused: refused, Others: map[string]int{}}
	var paths, stamps []string
	for _, l := range leaves {
		if l.picture {
			paths, stamps = append(paths, l.path), append(stamps, l.stamp)
		} else {
			s.Others[filetype.Ending(l.path)]++
		}
	}
	if len(paths) == 0 {
		return nil, errors.New(strings.Join(append([]string{"there are no images (PNG, JPEG, GIF, BMP, TIFF, WebP, PPM, PGM) and no archives"},
			s.Unread()...), "; "))
	}
	if z, ok := t.(*archiveTree); ok {
		s.Notes = append(s.Notes, fmt.Sprintf("%s is a zip archive, and is read as a folder", z.within.origin(z.name)))
		s.Notes = append(s.Notes, oldNames(z.names)...)
	}
	raw := paths
	paths, taken := charset.Names(paths, false)
	s.Notes = append(s.Notes, oldNames(taken)...)
	table, err := o.table(ctx, t, place, leaves, paths, s)
	if err != nil {
		return nil, err
	}
	var names []string
	var labels []int
	if table != nil {
		names, labels, err = table.apply(s, paths, o.Classes)
	} else {
		names, labels, s.Classes, err = labelled(paths, raw, o.Classes)
	}
	if err != nil {
		return nil, err
	}
	s.Notes = append(s.Notes, Lookalikes(s.Classes)...)
	for i, p := range paths {
		if table != nil && labels[i] < 0 {
			s.Refused = append(s.Refused, Refusal{t.origin(p), table.file + " has no class for it"})
			continue
		}
		s.Images = append(s.Images, Image{
			Name: names[i], Label: labels[i], Origin: t.origin(p), Stamp: stamps[i],
			read: func(ctx context.Context) ([]byte, error) { return t.read(ctx, raw[i], picture.Packed) },
		})
	}
	return s, nil
}
