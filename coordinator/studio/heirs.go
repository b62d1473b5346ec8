package studio

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/studio/album"
	"pupil/internal/base/subset"
	"pupil/internal/task"
)

// This file splits classes, and finds what a student's classes have become. The images show that, so it makes no difference how the user has moved them.

// SplitClass replaces a class by some parts, one of which may keep its name. Its images become unsorted, so that none has a label that may now be wrong.
func (p *Project) SplitClass(class string, typed []string) (parts []string, err error) {
	for _, text := range typed {
		name, err := p.folderFor(text)
		if err != nil {
			return nil, rejection{err}
		}
		parts = append(parts, name)
	}
	if parts = subset.Without(parts, nil); len(parts) < 2 || slices.ContainsFunc(append(parts, class), album.IsUnsorted) {
		return nil, refuse("name two classes or more, with commas between them")
	}
	return parts, p.edit(fmt.Sprintf("split %s into %s", class, task.Some(parts, 4)), func(e *edit) error {
		err := p.merge(e, class, album.Unsorted)
		for i := 0; i < len(parts) && err == nil; i++ {
			err = e.makeFolder(p.path(imagesFolder, parts[i]))
		}
		return err
	})
}

func (s *Studio) splitClass(w http.ResponseWriter, r *http.Request) (any, error) {
	var body struct {
		Class string
		Names []string
	}
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	if s.project.located.Load() {
		return nil, refuse("a class of boxes cannot be split at once; add the new classes, and give them to its boxes")
	}
	return s.project.SplitClass(body.Class, body.Names)
}

// heirs returns what the classes of a training's student have become, by its own names for them. Those of boxes are only renamed.
func (s *Studio) heirs(ctx context.Context, number int) (lineage.Heirs, error) {
	called, err := s.project.names(number)
	if err != nil || s.project.located.Load() {
		return lineage.Renaming(called.changes()), err
	}
	moved, err := s.reclassified(ctx, number, called)
	return lineage.Renaming(called).Then(slices.Collect(maps.Keys(called)), moved), err
}

// reclassified returns the splits and merges that the images outside the test set show, by the present names of a student's classes.
func (s *Studio) reclassified(ctx context.Context, number int, called names) (lineage.Heirs, error) {
	then, err := s.project.snapshot(ctx, number)
	if err != nil { // Without a record of the old labels, only the renames are known.
		return nil, ctx.Err()
	}
	files := s.album.Pool().Files
	sums, err := s.album.Identify(ctx, files)
	if err != nil {
		return nil, err
	}
	t := lineage.Tally{Before: map[string]int{}, Moved: map[[2]string]int{}, Given: map[string]int{}}
	for sum, class := range then.Classes {
		if then.Used[sum] {
			t.Before[called.now(class)]++
		}
	}
	for i, f := range files {
		if !album.IsUnsorted(f.Class) {
			t.Given[f.Class]++
			t.Moved[[2]string{called.now(then.Classes[sums[i]]), f.Class}]++
		}
	}
	return t.Heirs(slices.Collect(maps.Values(called)), true), nil
}

// regroup judges a student by what both it and an older one can tell apart: the classes that some heirs connect count as one.
func (p *Project) regroup(t *tested, heirs lineage.Heirs) error {
	common := names{}
	for _, class := range slices.Sorted(maps.Keys(heirs)) {
		joined := names{}
		for _, member := range append([]string{class}, heirs[class]...) {
			joined[common.now(member)], common[member] = class, common.now(member)
		}
		for member, name := range common {
			common[member] = joined.now(name)
		}
	}
	answers, err := p.answers(t.Number)
	if t.Test != nil {
		answers = t.Test.answers
	}
	t.Classes = recalls(common.rename(answers))
	for _, name := range t.Names {
		if !slices.Contains(t.Names, common.now(name)) {
			t.Names = append(t.Names, common.now(name))
		}
	}
	if t.Test != nil {
		t.Test.Right = 0
		for _, c := range t.Classes {
			t.Test.Right += c.Right
		}
	}
	return err
}
