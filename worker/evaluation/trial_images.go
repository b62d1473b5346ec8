package evaluation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/argument"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/data/partition"
	"pupil/internal/data/target"
	"pupil/internal/job/learned"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
)

// This file finds the images that can measure the models of a Trial.

// LeftOut counts the test images that do not count.
type LeftOut struct {
	Learned    int `json:"learned"`        // by a model, or copies of such
	Grouped    int `json:"learned_groups"` // other images of a group that a model has learned
	Predicted  int `json:"predicted"`      // whose labels are a model's answers
	Unlabelled int `json:"unlabelled"`
	Broken     int `json:"broken"`

	Unknown map[string]int `json:"unknown,omitempty"` // by a class that no model has
}

// notes has a sentence for each reason.
func (x LeftOut) notes() []string {
	var notes inference.Remarks
	add := func(n int, why string) { notes.Add(n, "Left out: %s %s.", plural.Count(n, "image"), why) }
	add(x.Learned, "that a model has learned, or copies of such")
	add(x.Grouped, "of groups that a model has learned; --groups none keeps them")
	add(x.Predicted, "with predicted labels; if you have checked them all, pass --assume checked")
	add(x.Unlabelled, "without a label")
	add(x.Broken, "that could not be decoded")
	unknown := 0
	for _, n := range x.Unknown {
		unknown += n
	}
	add(unknown, "labelled "+task.Some(slices.Sorted(maps.Keys(x.Unknown)), 5)+", which no model knows")
	return notes
}

// testSet is the images that count. It must be closed.
type testSet struct {
	*images.Set
	LeftOut
	renames partition.Renames // of labels that have the old model's names
}

// renamed returns a label with the new model's names.
func (s *testSet) renamed(label task.Truth) task.Truth {
	if len(s.renames) > 0 {
		rename := func(class string) string { return cmp.Or(s.renames[class], class) }
		label.Class, label.Target = rename(label.Class), target.Renamed(label.Target, rename)
	}
	return label
}

// openTest finds the labelled images that are new to all of some models, the last of which is the new one.
func (t *Trial) openTest(ctx context.Context, args []string, entrants ...*Entrant) (_ *testSet, err error) {
	p, err := pastOf(ctx, entrants)
	if err != nil {
		return nil, err
	}
	o, labels := argument.Options{Loose: true, GuessNames: true, Test: true}, t.Labels
	for _, e := range slices.Backward(entrants) {
		if e.predictor != nil {
			labels.Task, o.Known = e.predictor.Task().Name(), append(o.Known, e.predictor.Classifier.Classes...)
		}
	}
	set, rule, err := t.OpenGrouped(ctx, args, labels, o, t.Groups, p.rule)
	if err != nil {
		return nil, err
	}
	test := &testSet{Set: set, renames: maps.Clone(t.renames)}
	maps.DeleteFunc(test.renames, func(label, _ string) bool {
		return !slices.Contains(set.Classes, label) || slices.Contains(o.Known, label)
	})
	if err := t.sift(ctx, test, p, rule, o.Known); err != nil {
		return nil, errors.Join(err, set.Close())
	}
	return test, nil
}

// past is what some models have learned.
type past struct {
	model.Memory
	students []student
	rule     string // that gave the training images of the last such student their groups; "": none has any
}

// student is a model that Pupil has trained, or fitted a head to.
type student struct {
	name string
	learned.Groups
}

func pastOf(ctx context.Context, entrants []*Entrant) (*past, error) {
	p := &past{}
	for _, e := range entrants {
		var head *model.Head
		if e.predictor != nil {
			head = e.predictor.Classifier.Head
		}
		p.AddHead(head)
		groups, err := learned.GroupsOf(ctx, e.Model, head)
		if err := cmp.Or(err, learned.Remember(ctx, &p.Memory, e.Model)); err != nil {
			return nil, fmt.Errorf("%s: %w", e.Name, err)
		} else if e.Model.Config.Provenance != nil || groups.Rule() != "" {
			p.students, p.rule = append(p.students, student{e.Name, groups}), cmp.Or(groups.Rule(), p.rule)
		}
	}
	return p, nil
}

// addGroups remembers those that the students have learned by a rule, and returns the names of the students of which that is not known.
func (p *past) addGroups(ctx context.Context, rule string) (unknown []string, err error) {
	for _, s := range p.students {
		if known, err := s.Remember(ctx, &p.Memory, rule); err != nil {
			return nil, fmt.Errorf("the images of %s: %w", s.name, err)
		} else if !known {
			unknown = append(unknown, s.name)
		}
	}
	return unknown, nil
}

// candidate is a labelled test image.
type candidate struct {
	images.Item
	learned bool
}

// candidates reads the labelled images, to see which have been learned. Those that cannot be read are left for the models to report.
func (t *Trial) candidates(ctx context.Context, test *testSet, memory *model.Memory) (all []*candidate, err error) {
	var reading errgroup.Group
	reading.SetLimit(t.Threads)
	for item, failure := range test.All(ctx) {
		if err = failure; err != nil {
			break
		} else if item.Label < 0 && item.Target == "" {
			test.Unlabelled++
			continue
		}
		c := &candidate{Name: item.Name, Label: item.Label, Target: item.Target, Group: item.Group, Predicted: item.Predicted}
		all = append(all, c)
		reading.Go(func() error {
			if data, err := item.Read(ctx); err == nil {
				c.learned = memory.Has(dataset.Sum(data), model.OriginOf(item, data, memory.Signs()))
			}
			return nil
		})
	}
	return all, errors.Join(err, reading.Wait())
}

// sift leaves in a test set the images that count. A group counts as learned if a student's training images have it, or if one of its test images was learned.
func (t *Trial) sift(ctx context.Context, test *testSet, p *past, rule string, classes []string) error {
	all, err := t.candidates(ctx, test, &p.Memory)
	if err != nil {
		return err
	}
	unknown, err := p.addGroups(ctx, rule)
	if err != nil {
		return err
	}
	groups := map[string]bool{}
	for _, c := range all {
		groups[c.Group] = c.Group != "" && (groups[c.Group] || c.learned || p.HasGroup(c.Group))
	}
	strange, names := test.strange(classes), map[string]bool{}
	for _, c := range all {
		switch class := inference.ClassName(test.Classes, c.Label); {
		case c.learned:
			test.Learned++
		case groups[c.Group]:
			test.Grouped++
		case c.Predicted:
			test.Predicted++
		case c.Target == "" && slices.Contains(strange, class):
			test.Unknown[class]++
		default:
			names[c.Name] = true
		}
	}
	if len(names) == 0 {
		return t.noneLeft(test.LeftOut)
	}
	if unknown != nil && slices.ContainsFunc(all, func(c *candidate) bool { return c.Group != "" }) {
		t.Note(fmt.Sprintf("it is not known which of these groups %s has learned; if some are among these, its score is too high",
			strings.Join(unknown, " or ")))
	}
	inference.SayExcluded(t.Say, &p.Memory, model.Excluded{}, len(names)) // The result has the counts.
	test.Set = test.Only(names)
	return nil
}

// strange returns the test images' classes that are not among those of the models. Without any of these, no class is strange.
func (s *testSet) strange(known []string) []string {
	if s.Unknown = map[string]int{}; known == nil {
		return nil
	}
	places := images.Match(s.Classes, known)
	return subset.Pick(s.Classes, subset.Where(len(places), func(i int) bool { return places[i] < 0 && s.renames[s.Classes[i]] == "" }))
}

func (t *Trial) noneLeft(x LeftOut) error {
	advice := "give new labelled images to --test"
	if len(x.Unknown) > 0 && t.renames != nil {
		advice += ", or pass --identities to compare the models' features"
	}
	return usage.Errorf("no test image is left to measure with; %s. %s", advice, strings.Join(x.notes(), " "))
}
