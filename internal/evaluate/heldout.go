package evaluate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/model"
)

// matchClasses numbers the held-out images' classes as the training images do, and notes the classes that only held-out images have.
func (e *evaluation) matchClasses(ctx context.Context) error {
	if e.test == nil {
		return nil
	}
	var err error
	if e.labels, err = e.test.Labels(ctx); err != nil {
		return err
	}
	places := images.Match(e.test.Manifest().Classes, e.classes)
	for i, label := range e.labels {
		if e.labels[i] = -1; label >= 0 && e.atHome(i) {
			e.labels[i] = places[label]
		}
	}
	e.missing, err = Missing(ctx, e.test, e.job.Data)
	return err
}

// Missing lists the classes of the images of a dataset that those of training do not have.
func Missing(ctx context.Context, test, training *dataset.Dataset) ([]string, error) {
	labels, err := test.Labels(ctx)
	if err != nil {
		return nil, err
	}
	classes := test.Manifest().Classes
	places := images.Match(classes, training.Manifest().Classes)
	var missing []string
	for _, l := range slices.Compact(slices.Sorted(slices.Values(labels))) {
		if l >= 0 && places[l] < 0 {
			missing = append(missing, classes[l])
		}
	}
	return missing, nil
}

// compareImages finds held-out images that a student or its ancestors were trained on.
func (e *evaluation) compareImages(ctx context.Context, m *model.Model) (err error) {
	if e.seen, err = e.learnedAmong(ctx, m, e.test, e.validation); err != nil {
		return err
	}
	test, err := e.test.Sums(ctx)
	if err != nil {
		return err
	}
	if all, err := e.learnedTest(ctx, m); err != nil {
		return err
	} else if all {
		for _, sum := range test {
			e.seen[sum] = true
		}
	}
	e.numbers = make(map[string]int, len(test))
	for i, sum := range test {
		if !e.seen[sum] {
			e.numbers[sum] = i
		} else if e.atHome(i) {
			e.known++
		}
	}
	return nil
}

// learnedAmong returns the checksums of the images of some datasets, which may be nil, that the job's student has learned.
func (e *evaluation) learnedAmong(ctx context.Context, m *model.Model, datasets ...*dataset.Dataset) (map[string]bool, error) {
	h, err := learned.HistoryOf(ctx, m)
	if err == nil {
		h, err = h.With(ctx, e.job.Data) // The history of an older student may lack the job's own images.
	}
	if err != nil {
		return nil, err
	}
	all := map[string]bool{}
	for _, d := range datasets {
		found, err := h.Images.Among(ctx, d)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, found)
	}
	return all, nil
}

// learnedElsewhere reports whether a student's ancestors have learned images that are not the job's.
func (e *evaluation) learnedElsewhere(ctx context.Context, m *model.Model) (bool, error) {
	var own learned.History
	h, err := learned.HistoryOf(ctx, m)
	for _, d := range []*dataset.Dataset{e.job.Data, e.test, e.validation} {
		if d != nil && err == nil {
			own, err = own.With(ctx, d)
		}
	}
	return h.Incomplete || len(h.Images.Without(own.Images)) > 0, err
}

// knowsTraining reports whether a model of the job has learned some of its training images, so that these cannot cross-validate its features.
func (e *evaluation) knowsTraining(ctx context.Context, address string) (bool, error) {
	h, err := learned.Open(ctx, address)
	if err != nil {
		return false, err
	}
	known, err := h.Images.Among(ctx, e.job.Data)
	return len(known) > 0, err
}

// measurable says whether any held-out image has a class of the training images.
func (e *evaluation) measurable() bool {
	return slices.ContainsFunc(e.labels, func(l int) bool { return l >= 0 })
}

// presentClasses are the classes of the held-out images that can be judged.
func (e *evaluation) presentClasses() []string {
	labels := slices.Compact(slices.Sorted(slices.Values(e.labels)))
	var names []string
	for _, l := range labels {
		if l >= 0 {
			names = append(names, e.classes[l])
		}
	}
	return names
}

// calibrationFeatures returns a network's features of the images that choose its thresholds. These are the test images unless the job has a validation set.
func (e *evaluation) calibrationFeatures(ctx context.Context, m *model.Model, test model.Features) (model.Features, error) {
	const enough = 5000
	if e.validation == nil {
		return test, nil
	}
	f, err := e.features(ctx, m, e.validation, enough)
	if err != nil {
		return f, fmt.Errorf("dataset.validation: %w", err)
	}
	return f.Pick(e.unknown(f)), nil
}

// annotated lists the images of a held-out dataset, which may be nil, that have a target and that the student has not learned from.
func (e *evaluation) annotated(ctx context.Context, d *dataset.Dataset) ([]int, error) {
	if d == nil {
		return nil, nil
	}
	targets, err := d.Targets(ctx)
	if err != nil {
		return nil, err
	}
	sums, err := d.Sums(ctx)
	if err != nil {
		return nil, err
	}
	return subset.Where(len(targets), func(i int) bool { return targets[i] != "" && !e.seen[sums[i]] && (d != e.test || e.atHome(i)) }), nil
}
