// Package comparison sets a new model beside an old one, on the same images and class by class, and says which is better and which to ship.
//
// Each model's answers go into a [Side]. [Of] makes the [Table] that both update and eval --against print, and [Side.Profile] describes one model alone.
package comparison

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Measures that are not a task's own score.
const (
	Share       = "share" // where no labels are held out: the fraction of some training images that a student assigns to a class
	MeanRecall  = "mean recall"
	AUC         = "AUC"
	Recall      = "recall"
	FalseAlarms = "false alarms" // the share of the images without a class that are given it; for boxes, the false ones per image
)

// The values of Table.Verdict, which are about the new model.
const (
	Better    = "better"
	Worse     = "worse"
	Undecided = "undecided" // chance could explain the difference
)

// Table is the result.
type Table struct {
	Task    string  `json:"task"`
	Measure string  `json:"measure"` // of All: the name of the task's score, MeanRecall or Share
	Images  int     `json:"images"`
	Groups  int     `json:"groups,omitempty"` // that they are in; 0: each is on its own
	Classes []Row   `json:"classes,omitempty"`
	Parts   []Row   `json:"parts,omitempty"`       // the new model's classes into which one of those was split
	Known   *Row    `json:"old_classes,omitempty"` // the classes that the old model has, if the new one has more
	All     Row     `json:"all,omitzero"`          // a model scores 0 on a class that it lacks
	Margin  float64 `json:"margin,omitempty"`      // that of All

	Others  []Row    `json:"others,omitempty"`  // further measures of all classes
	Recalls []Wanted `json:"recalls,omitempty"` // of the classes that have a wanted recall

	Verdict string `json:"verdict,omitempty"`
	Lead    Row    `json:"lead,omitzero"` // the row that the verdict follows from

	Decision string `json:"decision,omitempty"` // see Decide
	Reason   string `json:"reason,omitempty"`   // for it, as a part of a sentence

	Unmeasured []string `json:"unmeasured,omitempty"` // classes that the images say nothing about

	// Images:
	Changed int `json:"changed,omitempty"` // that get another class or, in other tasks, a clearly better or worse answer
	Fixed   int `json:"fixed,omitempty"`   // those of them whose new answer is better
	Broken  int `json:"broken,omitempty"`  // or worse

	// What Decide needs:
	sides [2]*Side // the old and the new one
	whole Row      // the row for all classes in which the new model must keep up
	own   []Row    // the new model's scores that a floor applies to
}

// Row has the two models' scores for one class or several.
type Row struct {
	Measure string  `json:"measure,omitempty"` // "": the task's measure for one class
	Class   string  `json:"class,omitempty"`
	Added   bool    `json:"added,omitempty"`   // the old model lacks it
	Dropped bool    `json:"dropped,omitempty"` // the new one does
	Count   int     `json:"count,omitempty"`   // images, or objects for boxes
	Old     float64 `json:"old"`
	New     float64 `json:"new"`
	Margin  float64 `json:"margin,omitempty"` // half the 95% interval of New - Old
}

// Of compares two sides on the images that both have answered for. It returns nil if there is nothing to compare.
func Of(old, updated *Side) *Table {
	samples, images, groups := draw(old, updated)
	t := &Table{Task: updated.task.Name(), Measure: samples[1].measure(), Images: images, sides: [2]*Side{old, updated}}
	if t.countChanges(Changes(old, updated)); images == 0 {
		return t.withShares(old, updated)
	} else if groups < images {
		t.Groups = groups
	}
	all := pair{samples[0].without(none), samples[1].without(none)}
	if len(all.old.parts)+len(all.updated.parts) == 0 {
		return nil
	}
	blocks := min(groups, mostBlocks)
	estimates := t.listClasses(old, updated, all)
	estimates = append(estimates, t.listTotals(all)...)
	complete(append(estimates, t.listRecalls(samples[0], samples[1], blocks)...), samples[0], samples[1], blocks)
	t.Margin = t.All.Margin
	t.own = slices.DeleteFunc(append([]Row{t.All}, t.Others...), func(r Row) bool { return r.Measure == AUC })
	t.listParts(updated)
	t.judge()
	return t
}

// listClasses adds a row for each class that the images measure, in the new model's order.
func (t *Table) listClasses(old, updated *Side, all pair) (estimates []*estimate) {
	if _, whole := all.updated.parts[""]; whole {
		return nil
	}
	had, has := set(old.classes), set(updated.classes)
	for _, class := range subset.Without(slices.Concat(updated.classes, old.classes, slices.Sorted(maps.Keys(all.updated.parts))), nil) {
		if _, count := all.difference(valueOf(class)); count > 0 {
			t.Classes = append(t.Classes, Row{Class: class, Added: !had[class], Dropped: !has[class], Count: count})
		} else if has[class] {
			t.Unmeasured = append(t.Unmeasured, class)
		}
	}
	for i, r := range t.Classes {
		estimates = append(estimates, &estimate{row: &t.Classes[i], terms: []term{valueOf(r.Class)}})
	}
	return estimates
}

// listTotals adds the rows for all classes. A classifier is judged by its mean recall if the classes are uneven, since a high accuracy can then hide that
// the small ones are missed.
func (t *Table) listTotals(all pair) []*estimate {
	if t.Classes == nil {
		t.All = Row{Measure: t.Measure, Count: t.Images}
		return []*estimate{{row: &t.All, terms: []term{valueOf("")}}}
	}
	if t.Task == target.Classes && uneven(all.updated.parts) {
		t.Measure, t.Others = MeanRecall, []Row{{Measure: t.Measure}}
	}
	estimates := []*estimate{t.total(&t.All, t.Measure, t.Classes)}
	if known := slices.DeleteFunc(slices.Clone(t.Classes), func(r Row) bool { return r.Added }); len(known) > 0 && len(known) < len(t.Classes) {
		t.Known = new(Row)
		estimates = append(estimates, t.total(t.Known, t.Measure, known))
	}
	if all.old.auc.Count > 0 && all.updated.auc.Count > 0 {
		t.Others = append(t.Others, Row{Measure: AUC})
	}
	for i, r := range t.Others {
		estimates = append(estimates, t.total(&t.Others[i], r.Measure, t.Classes))
	}
	return estimates
}

// total makes a row that of a measure over some classes.
func (t *Table) total(row *Row, measure string, of []Row) *estimate {
	var classes []string
	for _, r := range of {
		if classes = append(classes, r.Class); t.Task == target.Classes || t.Task == target.Boxes { // Otherwise an image has several classes.
			row.Count += r.Count
		}
	}
	switch row.Measure = measure; {
	case measure == AUC:
		return &estimate{row: row, terms: []term{aucOf}}
	case t.Task == target.Classes && measure != MeanRecall:
		return &estimate{row: row, terms: []term{accuracyOn(classes)}}
	}
	return &estimate{row: row, terms: each(classes, valueOf)}
}

// uneven reports whether one class has half as many images again as another.
func uneven(parts map[string]task.Part) bool {
	least, most := math.MaxInt, 0
	for _, p := range parts {
		least, most = min(least, p.Count), max(most, p.Count)
	}
	return len(parts) > 1 && 2*most >= 3*least
}

// withShares returns the table for images without labels, or nil if the models are no classifiers.
func (t *Table) withShares(old, updated *Side) *Table {
	if t.Measure, t.Images = Share, len(updated.images); t.Images == 0 || t.Task != target.Classes || len(updated.labelled()) > 0 {
		return nil
	}
	given := func(s *Side) map[string]int {
		counts := map[string]int{}
		for _, m := range s.images {
			counts[m.given]++
		}
		return counts
	}
	had, was, is := set(old.classes), given(old), given(updated)
	for _, class := range updated.classes {
		t.Classes = append(t.Classes, Row{Class: class, Added: !had[class], Old: share(was[class], len(old.images)), New: share(is[class], t.Images)})
	}
	return t
}

func set(names []string) map[string]bool {
	has := make(map[string]bool, len(names))
	for _, name := range names {
		has[name] = true
	}
	return has
}

// Change is an image that the two models answer differently.
type Change struct {
	Name, Sum string
	Old, New  task.Grade
}

// Gain is how much more of the new answer is right, from -1 to 1.
func (c Change) Gain() float64 { return c.New.Right - c.Old.Right }

// Changes lists the images that get another class or, in other tasks, a clearly better or worse answer. The largest changes come first.
func Changes(old, updated *Side) (changes []Change) {
	const clearly = 0.1 // of an answer
	before := map[[2]string]seen{}
	for _, m := range old.images {
		before[m.key()] = m
	}
	for _, m := range updated.images {
		was, both := before[m.key()]
		if c := (Change{m.Name, m.Sum, was.Grade, m.Grade}); both && (m.given != was.given || math.Abs(c.Gain()) >= clearly) {
			changes = append(changes, c)
		}
	}
	slices.SortStableFunc(changes, func(a, b Change) int {
		return cmp.Or(cmp.Compare(math.Abs(b.Gain()), math.Abs(a.Gain())), cmp.Compare(b.Old.Confidence+b.New.Confidence, a.Old.Confidence+a.New.Confidence))
	})
	return changes
}

func (t *Table) countChanges(changes []Change) {
	for _, c := range changes {
		if t.Changed++; c.Gain() > 0 {
			t.Fixed++
		} else if c.Gain() < 0 {
			t.Broken++
		}
	}
}
