package comparison

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
)

// This file compares classifiers whose classes were split or merged, by what both can tell apart.

// Renaming says that images of a class of the old model belong to a class of the new one. A split has several with the same Old, and a merge several with
// the same New.
type Renaming struct{ Old, New string }

// Inherited reads those of a student's items OLD=NEW that lead from some old classes to its own. The others are about another model than the old one.
func Inherited(items, old, updated []string) (renamings []Renaming) {
	changed := map[string]bool{}
	for _, item := range items {
		for i := range len(item) {
			if r := (Renaming{item[:i], item[i+1:]}); item[i] == '=' && slices.Contains(old, r.Old) && slices.Contains(updated, r.New) {
				renamings, changed[r.Old] = append(renamings, r), changed[r.Old] || !slices.Contains(updated, r.Old) || !slices.Contains(old, r.New)
			}
		}
	}
	return slices.DeleteFunc(renamings, func(r Renaming) bool { return !changed[r.Old] })
}

// Regroup makes one class of all those that some renamings connect, in the answers and the labels of two classifiers. An old model that says "vehicle" is
// then right for a truck, and so is a new one that says "car". It refuses the sides of other tasks, and leaves them as they are.
func Regroup(old, updated *Side, renamings []Renaming) error {
	if len(renamings) == 0 || len(updated.images) == 0 {
		return nil
	} else if updated.images[0].given == "" {
		return errors.New("only classifiers can be compared after a split or a merge")
	}
	names := commonNames(old.classes, updated.classes, renamings)
	updated.fine = new(*updated)
	for _, s := range []*Side{old, updated} {
		s.regroup(func(class string) string { return cmp.Or(names[class], class) })
	}
	return nil
}

// commonNames names each set of connected classes after its one new class, or else its one old class, or else all its new ones.
func commonNames(old, updated []string, renamings []Renaming) map[string]string {
	sets := map[string][]string{}
	for _, r := range renamings {
		joined := subset.Without(slices.Concat(sets[r.Old], sets[r.New], []string{r.Old, r.New}), nil)
		for _, class := range joined {
			sets[class] = joined
		}
	}
	names := map[string]string{}
	for class, joined := range sets {
		was, is := subset.Without(old, subset.Without(old, joined)), subset.Without(updated, subset.Without(updated, joined))
		if names[class] = strings.Join(is, " + "); len(is) > 1 && len(was) == 1 {
			names[class] = was[0]
		}
	}
	return names
}

func (s *Side) regroup(name func(class string) string) {
	var classes []string
	for _, class := range s.classes {
		classes = append(classes, name(class))
	}
	classes = subset.Without(classes, nil)
	s.classes, s.unranked, s.images = classes, s.unranked || len(classes) < len(s.classes), slices.Clone(s.images)
	for i := range s.images {
		m := &s.images[i]
		if m.given, m.Truth.Class, m.Grade.Right = name(m.given), name(m.Truth.Class), 0; m.given == m.Truth.Class {
			m.Grade.Right = 1
		}
	}
	recalls := confidence.Recalls{}
	for class, recall := range s.Recalls {
		recalls[name(class)] = max(recall, recalls[name(class)])
	}
	s.Recalls = recalls
}

// listParts adds the new model's scores on the classes that a split has made.
func (t *Table) listParts(updated *Side) {
	if updated.fine == nil {
		return
	}
	samples, _, _ := draw(updated.fine)
	all := samples[0].without(none)
	for _, class := range subset.Without(updated.fine.classes, updated.classes) {
		if p := all.parts[class]; p.Count > 0 {
			t.Parts = append(t.Parts, Row{Class: class, Added: true, Count: p.Count, New: p.Value})
		} else {
			t.Unmeasured = append(t.Unmeasured, class)
		}
	}
	accuracy, _ := accuracyOn(updated.fine.classes)(all)
	t.own = append(t.own, Row{Measure: samples[0].measure(), New: accuracy})
}
