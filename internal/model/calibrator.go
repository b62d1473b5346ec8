package model

import (
	"context"
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// Calibrator measures the confidence of the classifier in a model's folder, on labelled images that it has not learned from.
type Calibrator struct {
	// Predictor computes the images for Add. That of a cascade asks the teacher about all of them, since a recall changes which ones are unsure.
	Predictor *Predictor

	Images int
	Before *Recorder // of the answers as the classifier gives them now

	stored *Predictor
	all    []LabelledLogits
}

// NewCalibrator takes a predictor as it is stored, without a prior or recalls in use.
func NewCalibrator(stored *Predictor) *Calibrator {
	stored = stored.WithQuick(nil) // The record is that of the student's logits, which the quick student's estimate.
	x := &Calibrator{Predictor: new(*stored), Before: NewRecorder(stored.Task()), stored: stored}
	if rule := stored.Classifier.cascade; rule != nil {
		c := new(*stored.Classifier)
		x.Predictor.Classifier, c.cascade = c, new(*rule)
		c.cascade.Threshold = math.Inf(1)
	}
	return x
}

// Add takes an image with its Truth.
func (x *Calibrator) Add(a Answer) error {
	c := x.stored.Classifier
	if x.Images++; a.Dense == nil { // a map is too large to keep, and gets no temperature
		own := LabelledLogits{Logits: c.RawLogits(a.Pooled, a.Logits), Truth: a.Truth}
		if a.Teacher != nil {
			own.Teacher, own.Passed = c.cascade.Teacher.Classifier.Logits(a.Teacher.Pooled, nil), c.cascade.Unsure(a.Logits)
		}
		if x.all = append(x.all, own); a.Teacher != nil && !own.Passed {
			a.Teacher = nil
			a.Prediction = x.stored.Predict(a.Result)
		}
	}
	return x.Before.Add(a)
}

// Save replaces the classifier's record in the folder, with some default recalls; nil keeps those that it has. It stores nothing unless they can hold,
// and returns what they cost. The predictors are of no use afterwards.
func (x *Calibrator) Save(ctx context.Context, wanted confidence.Recalls) (*confidence.Record, []confidence.Point, error) {
	r, c, err := x.Fit(wanted)
	if err != nil {
		return nil, nil, err
	}
	m := x.stored.Model
	if h := x.stored.Classifier.Head; h != nil {
		return r, c.points, h.Save(ctx, m.Folder, HeadFile)
	}
	return r, c.points, m.SaveConfidence(ctx, r)
}

// Fit is Save without storing anything. It returns the record, and the classifier that answers by it, with its recalls in use.
func (x *Calibrator) Fit(wanted confidence.Recalls) (r *confidence.Record, c *Classifier, err error) {
	if x.Images < LeastImages {
		return nil, nil, fmt.Errorf("calibration needs at least %d labelled images that the classifier has not learned from, and got %d; label some new ones", LeastImages, x.Images)
	}
	if lacking := x.lacking(); lacking != "" {
		return nil, nil, fmt.Errorf("all of these images are %.80q, so they cannot show how often that answer is wrong; add images of %s", x.all[0].Truth.Class, lacking)
	}
	if c = x.stored.Classifier; wanted != nil {
		c.setRecalls(wanted)
	}
	if x.all == nil {
		r = x.Before.Record()
		r.MinRecall = c.Recalls()
	} else if r, err = c.FitConfidence(x.all); err != nil {
		return nil, nil, err
	}
	r.Int8 = x.stored.Model.Int8
	if c.Confidence = r; c.Head != nil {
		c.Head.Temper(r)
		c = c.Head.Classifier()
	}
	return r, c, c.UseRecalls(nil)
}

// lacking names the other classes of the classifier if all images have the same one, and otherwise returns "".
func (x *Calibrator) lacking() string {
	const listed = 5
	if len(x.all) == 0 || x.all[0].Truth.Class == "" || slices.ContainsFunc(x.all, func(l LabelledLogits) bool { return l.Truth.Class != x.all[0].Truth.Class }) {
		return ""
	}
	return task.Some(subset.Without(x.stored.Classifier.Classes, []string{x.all[0].Truth.Class}), listed)
}
