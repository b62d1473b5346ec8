package model

import (
	"context"
	"fmt"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// Calibrator measures the confidence of the classifier in a model's folder, on labelled images that it has not learned from.
type Calibrator struct {
	Model      *Model
	Classifier *Classifier

	Images int
	Before confidence.Record // the answers as the classifier gives them now

	all []LabelledLogits
}

// Add takes an image.
func (x *Calibrator) Add(r Result, truth task.Truth) error {
	p := Predictor{Model: x.Model, Classifier: x.Classifier}
	answer := p.Predict(r)
	if x.Images++; r.Dense == nil { // a map is too large to keep, and gets no temperature
		own := LabelledLogits{Logits: x.Classifier.RawLogits(r.Pooled, r.Logits), Truth: truth}
		if r.Teacher != nil {
			own.Passed = x.Classifier.cascade.Teacher.Classifier.Logits(r.Teacher.Pooled, nil)
		}
		x.all = append(x.all, own)
	}
	return RecordAnswers(&x.Before, answer, truth)
}

// Save replaces the classifier's record in the folder. The Classifier is of no use afterwards.
func (x *Calibrator) Save(ctx context.Context) (r *confidence.Record, err error) {
	if x.Images < LeastImages {
		return nil, fmt.Errorf("calibration needs at least %d labelled images that the classifier has not learned from, and got %d; label some new ones", LeastImages, x.Images)
	}
	if r = &x.Before; x.all != nil {
		if r, err = x.Classifier.FitConfidence(x.all); err != nil {
			return nil, err
		}
	}
	if h := x.Classifier.Head; h != nil {
		h.Temper(r)
		return r, h.Save(ctx, x.Model.Folder, HeadFile)
	}
	return r, x.Model.SaveConfidence(ctx, r)
}
