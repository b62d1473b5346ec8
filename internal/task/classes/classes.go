// Package classes is the task of giving each image exactly one class.
package classes

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/learn/fewshot"
	"pupil/internal/learn/frequency"
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/loss"
)

// Task implements task.Task.
type Task struct{}

// Name returns "classes".
func (Task) Name() string { return "classes" }

// Read takes the classes from folders, file names, tables or a packed dataset.
func (Task) Read(ctx context.Context, place task.Place) (dataset.Parts, error) {
	parts, err := place.Labelled(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, s := range parts {
		if s.Task != "" {
			err := fmt.Errorf("%s is labelled for the task %.40q, not with classes; leave out --task, or use a build that knows it", s.Place, s.Task)
			return nil, errors.Join(&target.OtherError{Task: s.Task, Err: err}, parts.Close())
		}
	}
	return parts, nil
}

// Follow changes nothing, since every view of an image has the image's class.
func (Task) Follow(s dataset.Sample, _ task.View) (dataset.Sample, error) { return s, nil }

// Logits gives each class one logit.
func (Task) Logits(m dataset.Manifest) []string { return m.Classes }

// Term checks that cross-entropy has a logit for each class, and tells the term how rare each class is.
func (Task) Term(ctx context.Context, d *dataset.Dataset, t task.Term) (loss.Config, error) {
	if n := len(d.Manifest().Classes); t.Name == loss.CrossEntropy && (n == 0 || n > t.Width) {
		return loss.Config{}, fmt.Errorf("cross_entropy needs a label for each image and an output for each class; the dataset has %s, the student %s",
			plural.Count(n, "class"), plural.Count(t.Width, "output"))
	}
	if t.Balance == 0 && !t.Adjusted {
		return t.Config, nil
	}
	labels, err := d.Labels(ctx)
	if err != nil {
		return loss.Config{}, fmt.Errorf("count the labels: %w", err)
	}
	if t.Balance > 0 {
		t.ClassWeights = fewshot.ClassWeights(labels, t.Width, t.Balance)
	}
	if t.Adjusted {
		t.LabelPrior = frequency.OfLabels(labels, t.Width)
	}
	return t.Config, nil
}

// Readout is a softmax.
func (Task) Readout(names []string, _ task.Calibration) *graph.Graph {
	b := graph.NewBuilder(1, len(names))
	b.Softmax(0, encode.Probabilities)
	return b.Graph
}
