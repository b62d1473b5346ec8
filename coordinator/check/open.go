package check

import (
	"context"
	"errors"
	"path"
	"path/filepath"
	"slices"

	"pupil/internal/task"
	"pupil/storage/dataset"
)

// part is a source of the user's.
type part struct {
	*dataset.Source
	folder string // with which the paths of its pictures begin
	test   bool
}

type parts []part

// Folder is the name of a split's folder, with which the paths of its pictures begin.
func Folder(split dataset.Split) string { return path.Base(filepath.ToSlash(split.Place)) }

// open finds the pictures of a place or its splits, and those of a heap. The parts must be closed, also after an error.
func open(ctx context.Context, place, heap string) (all parts, err error) {
	add := func(place, folder string, test bool) error {
		s, err := dataset.OpenSourceWith(ctx, place, dataset.SourceOptions{Loose: true})
		if err != nil {
			return task.Usage(err)
		}
		s.Smaller(Side)
		all = append(all, part{s, folder, test})
		return nil
	}
	splits, err := dataset.Splits(ctx, place)
	if err != nil {
		return nil, task.Usage(err)
	}
	if len(splits) == 0 {
		err = add(place, "", false)
	}
	for _, split := range splits {
		if err = add(split.Place, Folder(split), split.Name != dataset.SplitTrain); err != nil {
			break
		}
	}
	if err != nil || heap == "" {
		return all, err
	}
	if err := add(heap, "", false); err != nil {
		return all, err
	}
	more := &all[len(all)-1]
	for i, m := range more.Images {
		if m.Label >= 0 {
			more.Images[i].Name, more.Images[i].Label = path.Join(more.Classes[m.Label], m.Name), -1
		}
	}
	more.Classes, more.folder = nil, filepath.ToSlash(more.Place)
	return all, nil
}

// notes tell of files that are no pictures, and of classes whose names look the same.
func (all parts) notes() (notes []string) {
	others := map[string]int{}
	for _, p := range all {
		for ending, n := range p.Others {
			others[ending] += n
		}
		notes = append(notes, slices.DeleteFunc(slices.Clone(p.Notes), func(note string) bool { return slices.Contains(notes, note) })...)
	}
	return append(dataset.Unread(others), notes...)
}

func (all parts) close() (err error) {
	for _, p := range all {
		err = errors.Join(err, p.Close())
	}
	return err
}
