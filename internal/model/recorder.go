package model

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// Recorder makes a record of a classifier's answers for labelled images, with the curves of tags or boxes.
type Recorder struct {
	record confidence.Record
	groups confidence.Groups // of the answers
	images int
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
	x.images++
	group := cmp.Or(a.Truth.Group, "\x00"+strconv.Itoa(x.images)) // The tags or boxes of one image are a group too.
	for _, label := range sortable.Labels().Labels {
		if slices.Contains(unknown, label.Name) {
			continue
		}
		isRight, value := slices.Contains(right, label.Name), 0.0
		if x.record.Add(math.Floor(1e6*label.Confidence)/1e6, isRight); isRight {
			value = 1
		}
		x.groups.Add(group, value)
	}
	if err != nil || x.tracer == nil {
		return err
	}
	return x.tracer.Add(a.Prediction, a.Truth)
}

// Record returns what the answers so far say.
func (x *Recorder) Record() *confidence.Record {
	r := x.record
	if x.groups.Count() > 0 {
		r.Effect = math.Round(100*x.groups.Effect()) / 100
	}
	if tracer, ok := x.tracer.(task.Tracer); ok {
		r.Curves = confidence.Thinned(tracer.Curves())
	}
	return &r
}
