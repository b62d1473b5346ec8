package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/data/images"
	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
	"pupil/internal/learn/frequency"
	"pupil/internal/model"
)

// This file tells the evaluation which held-out images belong together, and which are of series or groups that the student has learned.

// findGroups joins the user's groups with the series that the planner has found.
func (e *evaluation) findGroups(ctx context.Context) error {
	if e.test == nil {
		return nil
	}
	sums, err := e.test.Sums(ctx)
	if err != nil {
		return err
	}
	given, err := e.test.Groups(ctx)
	if err != nil {
		return err
	}
	joined := subset.Partition(subset.All(len(sums)))
	if given != nil {
		grouping.Join(joined, func(i int) string { return given[i] })
	}
	for _, series := range e.review.Series {
		members := e.numbered(series)
		for _, i := range members {
			joined.Join(i, members[0])
		}
	}
	e.groups = map[string]string{}
	for _, members := range joined.Groups() {
		for _, i := range members {
			e.groups[sums[i]] = sums[members[0]]
		}
	}
	return e.setFamiliarAside(ctx, sums, given)
}

// setFamiliarAside takes the held-out images of learned series and groups out of all scores, if enough others remain. groups may be nil.
func (e *evaluation) setFamiliarAside(ctx context.Context, sums, groups []string) error {
	const leastGroups = 4 // fewer could all be of one class, and would set poor thresholds
	trained, err := e.job.Data.Groups(ctx)
	if err != nil {
		return err
	}
	familiar, learned := slices.Clone(e.review.Familiar), map[string]bool{}
	for _, group := range trained {
		learned[group] = group != ""
	}
	for i, group := range groups {
		if learned[group] {
			familiar = append(familiar, sums[i])
		}
	}
	aside := slices.DeleteFunc(e.numbered(subset.Without(familiar, nil)), func(i int) bool { return !e.atHome(i) })
	slices.Sort(aside)
	var others []string // the group of each, or else its own sum
	for sum, i := range e.numbers {
		if _, isAside := slices.BinarySearch(aside, i); !isAside && e.atHome(i) {
			others = append(others, cmp.Or(e.groups[sum], sum))
		}
	}
	if len(others) < grouping.LeastMeasured || len(subset.Without(others, nil)) < leastGroups {
		return nil
	}
	for _, i := range aside {
		e.seen[sums[i]] = true
	}
	e.setAside, e.review.Leaked, e.review.Shared = aside, 0, 0
	return nil
}

// grouped gives the features of some held-out images their groups.
func (e *evaluation) grouped(f model.Features) model.Features {
	origins := make([]model.Origin, len(f.Sums))
	for i, sum := range f.Sums {
		origins[i] = f.Origin(i)
		origins[i].Group = cmp.Or(e.groups[sum], origins[i].Group)
	}
	f.Origins = origins
	return f
}

// numbered returns the numbers of those of some held-out images that the student has not learned.
func (e *evaluation) numbered(sums []string) (numbers []int) {
	for _, sum := range sums {
		if i, known := e.numbers[sum]; known {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

// familiarOutputs returns a network's outputs for the images that were set aside, or none if they are too few to measure anything.
func (e *evaluation) familiarOutputs(ctx context.Context, m *model.Model) (model.Features, error) {
	if len(e.setAside) < grouping.LeastMeasured {
		return model.Features{}, nil
	}
	return e.collect(ctx, m, images.FromNumbers(e.test, e.setAside).As(e.classes), func(done int) { e.report("%d images of learned series", done) })
}

// scoreFamiliar measures a classifier on the images that were set aside. It returns nil if they are too few.
func (e *evaluation) scoreFamiliar(ctx context.Context, m *model.Model, c *model.Classifier, meanRecall bool) (*wire.Familiar, error) {
	f, err := e.familiarOutputs(ctx, m)
	if f = f.Labelled(); err != nil || len(f.Labels) == 0 {
		return nil, err
	}
	score, err := e.accuracy(c, f)
	if err != nil {
		return nil, fmt.Errorf("dataset.test: %w", err)
	}
	worth := len(f.Labels)
	if meanRecall {
		score, worth = e.meanRecall(c, f), frequency.Worth(f.Labels)
	}
	return verdict.Familiar(*score, len(f.Labels), worth), nil
}
