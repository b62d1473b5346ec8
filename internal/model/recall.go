package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// This file sets a classifier's operating point: how much of some classes, tags or objects it finds, at the price of false alarms.

// Recalls returns those that the classifier has by default, or has been given.
func (c *Classifier) Recalls() confidence.Recalls { return c.Confidence.Unmeasured().MinRecall }

// Points says what the recalls cost, once they are in use.
func (c *Classifier) Points() []confidence.Point { return c.points }

// UseRecalls makes the classifier give some answers as often as their recalls need. nil stands for its default ones.
// A class gets an offset on its logit, and so other probabilities. A tag or a kind of box gets another threshold.
// The student then answers without its quick one, whose few changed answers could be as many as a high recall allows.
// It can be called only once, after any prior has been chosen and any cascade's share.
func (c *Classifier) UseRecalls(wanted confidence.Recalls) (err error) {
	if wanted == nil {
		wanted = c.Recalls()
	}
	if len(wanted) > 0 {
		c.quick = nil
		err = c.operate(wanted)
	}
	if errors.Is(err, confidence.ErrNoScores) {
		return fmt.Errorf("%w for these weights at this size; run pupil calibrate on new labelled images, or train it with --min-recall", err)
	}
	if err == nil {
		c.setRecalls(wanted)
	}
	return err
}

func (c *Classifier) operate(wanted confidence.Recalls) (err error) {
	if err := c.CheckRecalls(wanted); err != nil {
		return err
	}
	if gated, ok := c.Task().(task.Gated); ok {
		c.thresholds, c.points, err = c.Confidence.Thresholds(c.Classes, gated.Thresholds(c.Classes, c.Calibration()), wanted)
		return err
	}
	gap := c.gap()
	offsets, points, err := c.Confidence.Offsets(c.Classes, wanted, gap)
	if c.points = points; err != nil || !slices.ContainsFunc(offsets, func(offset float64) bool { return offset != 0 }) {
		return err
	}
	if c.shift(c.Confidence.Moved(offsets, gap)); c.cascade != nil {
		teacher := c.cascade.Teacher.Classifier
		teacher.shift(teacher.Confidence.Moved(offsets, 0))
	}
	return nil
}

// PointsAt says what some recalls would cost a classifier for classes, and leaves it as it is.
func (c *Classifier) PointsAt(wanted confidence.Recalls) (points []confidence.Point, err error) {
	if err = c.CheckRecalls(wanted); err == nil && len(wanted) > 0 {
		_, points, err = c.Confidence.Offsets(c.Classes, wanted, c.gap())
	}
	return points, err
}

// CheckRecalls refuses recalls that mean nothing for the classifier's task or its classes.
func (c *Classifier) CheckRecalls(wanted confidence.Recalls) error {
	if len(wanted) > 0 && !task.TakesRecalls(c.Task()) {
		return fmt.Errorf("only classes, tags and boxes have a recall, and this model's task is %s", c.Task().Name())
	}
	return cmp.Or(wanted.Check(), wanted.Among(c.Classes))
}

// gap is the threshold of a cascade after the temperature, or 0.
func (c *Classifier) gap() float64 {
	if c.cascade == nil || c.Confidence == nil {
		return 0
	}
	return c.cascade.Threshold / cmp.Or(c.Confidence.Temperature, 1)
}

// Curve returns the held-out scores for one of the classifier's answers; false: there are none.
func (c *Classifier) Curve(name string) (confidence.Curve, bool) {
	switch k, r := slices.Index(c.Classes, name), c.Confidence; {
	case k < 0 || r == nil:
	case len(r.Rows) > 0:
		return r.ClassCurve(c.Classes, k, make([]float64, len(c.Classes)), c.gap()), true
	case k < len(r.Curves):
		return r.Curves[k], true
	}
	return confidence.Curve{}, false
}

// setRecalls changes the default, in a copy of the record.
func (c *Classifier) setRecalls(wanted confidence.Recalls) {
	if len(wanted) == 0 && c.Recalls() == nil {
		return
	}
	r := *cmp.Or(c.Confidence, &confidence.Record{})
	if r.MinRecall = wanted; len(wanted) == 0 {
		r.MinRecall = nil
	}
	if c.Confidence = &r; c.Head != nil {
		h := *c.Head
		c.Head, h.Confidence = &h, &r
	}
}

// SaveRecalls makes some recalls the default of a classifier that has just been read from the model's folder. It does not try whether they can hold.
func (m *Model) SaveRecalls(ctx context.Context, c *Classifier, wanted confidence.Recalls) error {
	if err := c.CheckRecalls(wanted); err != nil || wanted.String() == c.Recalls().String() {
		return err
	}
	if c.setRecalls(wanted); c.Head != nil {
		return c.Head.Save(ctx, m.Folder, HeadFile)
	}
	return m.SaveConfidence(ctx, c.Confidence)
}
