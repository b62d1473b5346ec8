package setup

import (
	"cmp"
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/cascade"
	"pupil/internal/net/graph"
)

// This file chooses the student's input, for a job with student.choose_size.

// Smaller returns the job as it is for a student whose input has the size of its views in training.
func (j *Job) Smaller() (_ *Job, err error) {
	other := *j
	other.Student, other.StudentConfig, err = j.StudentConfig.Resized(j.Student, cmp.Or(j.Spec.Student.TrainSize, j.StudentConfig.Size))
	return &other, err
}

// NeedsPixels reports whether trained weights may answer otherwise in the Smaller job. They must not have learned the held-out images, which must show all classes.
//
// A few hundred images cannot show half a point of accuracy, so the answers themselves must stay, as for a quick student. Every worker repeats this to the bit.
// docs/defaults.md has its trials.
func (j *Job) NeedsPixels(ctx context.Context, trained *graph.State) (bool, error) {
	const leastImages, mostImages = 100, 1000
	held, labels, err := j.heldOutLabels(ctx)
	if err != nil || held == nil || slices.ContainsFunc(subset.ByClass(labels, j.StudentConfig.Outputs), func(images []int) bool { return images == nil }) {
		return true, err
	}
	smaller, err := j.Smaller()
	if err != nil {
		return true, err
	}
	large, err := j.observe(ctx, trained, held, specimensOf(labels, mostImages))
	if err != nil {
		return true, err
	}
	small, err := smaller.observe(ctx, trained, held, slices.Clone(large))
	var glances []cascade.Glance
	for i, x := range small {
		glances = append(glances, cascade.Glance{Quick: x.logits, Student: large[i].logits})
	}
	return len(glances) < leastImages || !cascade.Suffices(glances), err
}

// heldOutLabels returns the images that make the run's choices, and the student's output for the class of each. That is -1 where it has none.
func (j *Job) heldOutLabels(ctx context.Context) (held *dataset.Dataset, labels []int, err error) {
	if held, err = j.OpenValidation(ctx); held == nil && err == nil {
		held, err = j.OpenTest(ctx)
	}
	if c := j.StudentConfig; err != nil || held == nil || !j.Task.Traits().Solvable || c.Outputs < 2 || c.Outputs != len(c.Classes) {
		return nil, nil, err
	}
	stored, err := held.Labels(ctx)
	for _, label := range stored {
		if label >= 0 {
			label = slices.Index(j.StudentConfig.Classes, held.Manifest().Classes[label])
		}
		labels = append(labels, label)
	}
	return held, labels, err
}
