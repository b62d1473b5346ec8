package check

import (
	"context"
	"errors"
	"path"
	"path/filepath"
	"slices"

	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/task/tasks"
)

// part is a source of the user's.
type part struct {
	*dataset.Source
	folder string // with which the paths of its images begin
	test   bool
}

type parts []part

// Folder is the name with which the paths of the images of part i begin: "" unless each part has a place of its own.
func Folder(all dataset.Parts, i int) string {
	if len(all) == 1 || all[0].Place == all[1].Place {
		return ""
	}
	return path.Base(filepath.ToSlash(all[i].Place))
}

// open finds the images to check, says what it understood, and adds the unlabelled ones. The parts must be closed, also after an error.
func (c Config) open(ctx context.Context) (all parts, err error) {
	bar := c.Progress("decoding", "clips")
	o := source.Options{Labels: c.Labels, Columns: c.Columns, Task: c.Task, Assume: c.Assume, Loose: true, Scored: true, Progress: bar.Set}
	found, err := tasks.Read(ctx, intake.At(c.Pictures, o))
	bar.Close()
	if err != nil {
		return nil, usage.Mark(err)
	}
	for i, s := range found {
		s.Smaller(imagefile.Side)
		all = append(all, part{s, Folder(found, i), i > 0 && (len(s.Classes) > 0 || len(found[0].Classes) == 0)})
	}
	for _, line := range found.Describe()[:1+len(found)] { // the notes follow with the others
		c.Notice(line)
	}
	if err := intake.UseGroups(ctx, found, c.Groups, o, c.Notice); err != nil {
		return all, usage.Mark(err)
	}
	if c.Unlabelled == "" {
		return all, nil
	}
	bar = c.Progress("decoding", "unlabelled clips")
	defer bar.Close()
	more, err := intake.OpenParts(ctx, c.Unlabelled, source.Options{Labels: source.None, Progress: bar.Set})
	if err != nil {
		return all, usage.Mark(err)
	}
	more[0].Smaller(imagefile.Side)
	return append(all, part{more[0], filepath.ToSlash(more[0].Place), false}), nil
}

// notes report files that are not images, and classes whose names look the same.
func (all parts) notes() (notes []string) {
	others := map[string]int{}
	for _, p := range all {
		for ending, n := range p.Others {
			others[ending] += n
		}
		notes = append(notes, slices.DeleteFunc(slices.Clone(p.Notes), func(note string) bool { return slices.Contains(notes, note) })...)
	}
	return append(source.Unread(others), notes...)
}

func (all parts) close() (err error) {
	for _, p := range all {
		err = errors.Join(err, p.Close())
	}
	return err
}
