package student

import (
	"context"
	"fmt"

	"pupil/internal/task"
	"pupil/storage"
	"pupil/worker/student/images"
)

// score measures a classifier on held-out images. targets are those of the whole test set, or nil if it has only classes.
func (e *evaluation) score(c *Classifier, f Features, targets []string) (task.Score, error) {
	scorer := c.Task().NewScorer()
	for i, label := range f.Labels {
		var truth task.Truth
		if label >= 0 {
			truth.Class = e.classes[label]
		}
		number := e.numbers[f.Sums[i]]
		if targets != nil {
			truth.Target = targets[number]
		}
		p := c.Predict(f.Row(i), f.Logits[i*f.Outputs:][:f.Outputs], task.Options{Top: 1})
		if err := scorer.Add(p, truth); err != nil {
			return task.Score{}, fmt.Errorf("dataset.test: the label of image %d: %w", number, err)
		}
	}
	return scorer.Score(), nil
}

// scoreTargets evaluates a student whose task is not classes, on the held-out images that it was not trained on.
func (e *evaluation) scoreTargets(ctx context.Context, folder storage.Bucket) (*task.Score, error) {
	if e.test == nil {
		return nil, nil
	}
	m, err := Load(ctx, folder)
	if err == nil {
		m, err = m.Measured(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("load the student: %w", err)
	}
	c, err := m.Classifier(nil)
	if err != nil {
		return nil, err
	}
	if err := e.compareImages(ctx, m); err != nil {
		return nil, err
	}
	targets, err := e.test.Targets(ctx)
	if err != nil {
		return nil, err
	}
	f, err := m.Collect(ctx, images.FromDataset(e.test, 0).As(e.classes), e.stream(ctx, m))
	if err != nil {
		return nil, err
	}
	score, err := e.score(c, f.Pick(e.unknown(f)), targets)
	return &score, err
}
