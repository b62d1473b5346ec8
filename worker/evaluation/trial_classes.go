package evaluation

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/plain"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/assume"
	"pupil/internal/data/partition"
	"pupil/internal/job/learned"
	"pupil/internal/task"
	"pupil/internal/task/comparison"
)

// This file finds the old model's classes among those of the new one.

// listed is the most classes that a message names.
const listed = 8

// matchClasses gives the old model's classes the names that they have in the new one, and notes those that were split or merged.
func (t *Trial) matchClasses(ctx context.Context, old, updated *Entrant) error {
	c, now := old.predictor.Classifier, updated.predictor.Classifier.Classes
	renamings, err := t.renamings(ctx, old, updated)
	if err != nil {
		return err
	}
	t.renames = partition.Renames{}
	for _, r := range renamings {
		shared := slices.ContainsFunc(renamings, func(o comparison.Renaming) bool { return o != r && (o.Old == r.Old || o.New == r.New) })
		stays := func(class string) bool {
			return slices.Contains(c.Classes, class) && !slices.ContainsFunc(renamings, func(o comparison.Renaming) bool { return o.Old == class })
		}
		if shared || stays(r.New) {
			t.regrouping = append(t.regrouping, r)
		} else {
			t.renames[r.Old] = r.New
		}
	}
	t.renames.Recognise(now, subset.Without(c.Classes, t.regrouped()), nil)
	names := slices.Clone(c.Classes)
	for i, class := range names {
		names[i] = cmp.Or(t.renames[class], class)
	}
	c.Rename(names)
	return nil
}

// renamings returns the user's, and for the other classes those that the new model has recorded.
func (t *Trial) renamings(ctx context.Context, old, updated *Entrant) (all []comparison.Renaming, err error) {
	was, is := old.predictor.Classifier.Classes, updated.predictor.Classifier.Classes
	for _, item := range t.Rename {
		one, err := partition.ParseRenames([]string{item}, was)
		if err != nil {
			return nil, usage.Errorf("--rename takes OLD=NEW, where OLD is a class of %s: %s", old.Name, task.Some(was, listed))
		}
		for class, name := range one {
			if !slices.Contains(is, name) {
				return nil, usage.Errorf("--rename: the new model has no class %q, only %s", name, task.Some(is, listed))
			}
			all = append(all, comparison.Renaming{Old: class, New: name})
		}
	}
	if updated.Model.Folder == nil {
		return all, nil
	}
	history, err := learned.Read(ctx, updated.Model.Folder)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", updated.Name, err)
	}
	recorded := slices.DeleteFunc(comparison.Inherited(history.Renamed, was, is), func(r comparison.Renaming) bool {
		return slices.ContainsFunc(all, func(given comparison.Renaming) bool { return given.Old == r.Old })
	})
	return append(all, recorded...), nil
}

// regrouped returns the classes of both models that take part in a split or a merge.
func (t *Trial) regrouped() (classes []string) {
	for _, r := range t.regrouping {
		classes = append(classes, r.Old, r.New)
	}
	return classes
}

// intended reports whether the user vouches for the differences between the classes of the models and the images.
func (t *Trial) intended() bool {
	assumed, _ := assume.Parse(t.Labels.Assume) // The flag has checked the words.
	return assumed.Intended
}

// checkClasses refuses models of which one seems to have a labelled class under another name, since that one would lose all its images.
func (t *Trial) checkClasses(old, updated *Entrant, test *testSet) error {
	if updated.predictor == nil || t.intended() {
		return nil
	}
	was, is := old.predictor.Classifier.Classes, updated.predictor.Classifier.Classes
	gone, added := subset.Without(was, slices.Concat(is, t.regrouped())), subset.Without(is, slices.Concat(was, t.regrouped()))
	spare := func(classes []string) int { return len(subset.Without(classes, test.Classes)) }
	if spare(gone) > 0 && spare(added) < len(added) || spare(added) > 0 && spare(gone) < len(gone) {
		return usage.Errorf("only %s has %s, and only %s has %s; if a class was renamed, say so with --rename %s, and repeat that for each part of a split "+
			"or a merge; if they are different classes, pass --assume intended",
			old.Name, task.Some(gone, listed), updated.Name, task.Some(added, listed), plain.Text(system.Quote(gone[0]+"="+added[0])))
	}
	return nil
}
