package evaluate

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/job/refit"
	"pupil/internal/job/setup"
	"pupil/internal/model"
	"pupil/internal/net/graph"
	"pupil/internal/task"
)

// This file compares a detector with the network that it started from, where that knows its classes.

// CompareStart returns a job's weights before its first step, and by how much they beat some trained ones on the split of student.compare_start.
// The lead is 0 if those images show no object.
func CompareStart(ctx context.Context, j *setup.Job, trained *graph.State, c Config) (start *graph.State, lead float64, err error) {
	e, err := newEvaluation(ctx, j, c)
	if err != nil {
		return nil, 0, err
	}
	if e.test, err = e.comparedSplit(ctx); err != nil {
		return nil, 0, err
	}
	numbers, err := e.annotated(ctx, e.test)
	numbers = subset.Spread(numbers, calibrating)
	var targets map[string]string
	if t := j.Spec.Teacher; err == nil && len(numbers) == 0 && t != nil && t.Head.Detect {
		numbers, targets, err = e.labelHeldOut(ctx)
	}
	if err != nil {
		return nil, 0, err
	}
	first, err := j.FirstWeights(ctx)
	if err != nil {
		return nil, 0, err
	}
	before, err := e.scoreWeights(ctx, first, numbers, targets)
	if err != nil {
		return nil, 0, err
	}
	after, err := e.scoreWeights(ctx, trained, numbers, targets)
	return first, before.Value - after.Value, err
}

// comparedSplit returns the images of student.compare_start. The training images take their place if the job lacks them, or if the user's own test set has
// replaced the held-out ones.
func (e *evaluation) comparedSplit(ctx context.Context) (*dataset.Dataset, error) {
	switch split := e.job.Spec.Student.CompareStart; {
	case split == "validation" && e.validation != nil:
		return e.validation, nil
	case split == "test" && e.test != nil:
		if checksum, err := refit.Checksum(ctx, e.test); err != nil || !refit.Foreign(e.job.Spec, checksum) {
			return e.test, err
		}
	}
	return e.job.Data, nil
}

// scoreStart returns the score of the start on some annotated held-out images. It returns nil if the job does not compare the two networks, or if
// the start has won and is already the student.
func (e *evaluation) scoreStart(ctx context.Context, m *model.Model, numbers []int) (*task.Score, error) {
	if s := e.job.Spec; s.Student.CompareStart == "" || !s.Evaluate.Baselines || len(numbers) == 0 || lost(m) > 0 {
		return nil, nil
	}
	e.network = "the start"
	first, err := e.job.FirstWeights(ctx)
	if err != nil {
		return nil, err
	}
	score, err := e.scoreWeights(ctx, first, numbers, nil)
	return &score, err
}

// lost is nn.Provenance.Lost.
func lost(m *model.Model) float64 {
	if p := m.Config.Provenance; p != nil {
		return p.Lost
	}
	return 0
}

// scoreWeights scores the job's student with some weights on some held-out images. See withTargets for targets.
func (e *evaluation) scoreWeights(ctx context.Context, weights *graph.State, numbers []int, targets map[string]string) (task.Score, error) {
	m, err := model.NewModel(e.job.Student, weights, e.job.StudentConfig)
	if err != nil {
		return task.Score{}, err
	}
	p := &model.Predictor{Model: m}
	if p.Classifier, err = m.Classifier(nil); err != nil {
		return task.Score{}, err
	}
	scoring, err := p.Score(withTargets(e.heldOut(ctx, p, numbers), targets), nil)
	if err != nil {
		return task.Score{}, err
	}
	return scoring.Score(), nil
}
