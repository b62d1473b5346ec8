package model

import (
	"math"
	"slices"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// Recorder makes a record of a classifier's answers for labelled images, with the curves of tags or boxes.
type Recorder struct {
	record confidence.Record
	tracer task.Scorer // nil: the task has no curves
}

// NewRecorder returns a Recorder that has seen no answer.
func NewRecorder(t task.Task) *Recorder {
	if _, gated := t.(task.Gated); gated {
		return &Recorder{tracer: t.NewScorer()}
	}
	return &Recorder{}
}

// Add takes each label of a prediction that the truth can judge.
func (x *Recorder) Add(a Answer) error {
	sortable, ok := a.Prediction.(task.Sortable)
	if !ok {
		return nil
	}
	right, unknown, err := sortable.Expected(a.Truth)
	for _, label := range sortable.Labels().Labels {
		if !slices.Contains(unknown, label.Name) {
			x.record.Add(math.Floor(1e6*label.Confidence)/1e6, slices.Contains(right, label.Name))
		}
	}
	if err != nil || x.tracer == nil {
		return err
	}
	return x.tracer.Add(a.Prediction, a.Truth)
}

// Record returns what the answers so far say.
func (x *Recorder) Record() *confidence.Record {
	r := x.record
	if tracer, ok := x.tracer.(task.Tracer); ok {
		r.Curves = confidence.Thinned(tracer.Curves())
	}
	return &r
}
