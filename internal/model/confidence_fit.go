package model

import (
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/frequency"
	"pupil/internal/task"
)

// LabelledLogits are a classifier's logits for an image that it has not learned from, before any temperature.
type LabelledLogits struct {
	Logits []float64
	Truth  task.Truth

	Teacher []float64 // the tempered logits of a cascade's teacher; nil: there is none
	Passed  bool      // that teacher answers in the classifier's place
}

// mostJudged bounds the images of a fit, and so its time and the size of its record.
func (c *Classifier) mostJudged() int { return min(5000, max(200, 2_000_000/len(c.Classes))) }

// FitFeatures is fitConfidence for images whose labels index some classes.
func (c *Classifier) FitFeatures(f Features, classes []string) (*confidence.Record, error) {
	var all []LabelledLogits
	for _, i := range subset.Spread(subset.All(len(f.Labels)), c.mostJudged()) {
		r := f.Result(i)
		all = append(all, LabelledLogits{Logits: c.RawLogits(r.Pooled, r.Logits), Truth: task.Truth{Class: classes[r.Label], Group: r.Origin.Group}})
	}
	return c.FitConfidence(all)
}

// FitExamples is fitConfidence for tags or a number.
func (c *Classifier) FitExamples(examples []task.Example) (*confidence.Record, error) {
	var all []LabelledLogits
	for _, e := range examples {
		all = append(all, LabelledLogits{Logits: e.Logits, Truth: task.Truth{Target: e.Target, Group: e.Group}})
	}
	return c.FitConfidence(all)
}

// FitConfidence chooses a temperature, and records the answers at it. The classifier's bias, priors and recalls stay. It returns nil for too few images.
func (c *Classifier) FitConfidence(all []LabelledLogits) (r *confidence.Record, err error) {
	if len(all) < LeastImages {
		return nil, nil
	}
	all, r = subset.Spread(all, c.mostJudged()), c.Confidence.Unmeasured()
	if r.Temperature, err = c.fitTemperature(all); err != nil {
		return nil, err
	}
	found, err := c.answersAt(all, r, nil)
	if err != nil {
		return nil, err
	}
	r.Right, r.Wrong, r.Effect, r.Curves, r.Rows = found.Right, found.Wrong, found.Effect, found.Curves, c.rows(all, r)
	for i := range r.Priors {
		if p := &r.Priors[i]; p.Name == confidence.LabelPrior && p.Offsets != nil { // images from home say nothing about the answers at a site
			if found, err = c.answersAt(all, r, p.Offsets); err != nil {
				return nil, err
			}
			p.Right, p.Wrong = found.Right, found.Wrong
		}
	}
	return r, nil
}

// rows returns those of a classifier for classes, at a record's temperature.
func (c *Classifier) rows(all []LabelledLogits, r *confidence.Record) (rows []confidence.Row) {
	groups := map[string]int{"": 0}
	for _, x := range all {
		label := slices.Index(c.Classes, x.Truth.Class)
		if label < 0 || len(c.Classes) < 2 { // The truth of another task has no class.
			continue
		}
		if _, known := groups[x.Truth.Group]; !known {
			groups[x.Truth.Group] = len(groups)
		}
		logits := slices.Clone(x.Logits[:len(c.Classes)])
		confidence.Divide(logits, r)
		rows = append(rows, confidence.NewRow(label, groups[x.Truth.Group], logits, x.Teacher, len(all)))
	}
	return rows
}

// fitTemperature returns 0 if the task has none.
func (c *Classifier) fitTemperature(all []LabelledLogits) (float64, error) {
	if c.Confidence != nil && c.Confidence.Evidence {
		var sample frequency.Sample
		for _, x := range all {
			sample.Logits, sample.Labels = append(sample.Logits, x.Logits), append(sample.Labels, slices.Index(c.Classes, x.Truth.Class))
		}
		return confidence.Storable(sample.Temperature()), nil
	}
	guesses, err := c.judgeLogits(all)
	if err != nil || len(guesses) == 0 {
		return 0, err
	}
	return confidence.Fit(guesses), nil
}

// answersAt records the answers at a record's temperature, and under the offsets of a prior, which may be nil.
func (c *Classifier) answersAt(all []LabelledLogits, r *confidence.Record, offsets []float64) (*confidence.Record, error) {
	found, calibration := NewRecorder(c.Task()), tempered(c.task, c.Untempered, r)
	for _, x := range all {
		out := task.Outputs{Names: c.Classes, Logits: slices.Clone(x.Logits), Calibration: calibration}
		if confidence.Divide(out.Logits, r); x.Passed {
			copy(out.Logits, x.Teacher)
		}
		confidence.Shift(out.Logits, &confidence.Record{Bias: offsets})
		if err := found.Add(Answer{Prediction: c.Task().Predict(out, task.Options{Top: 1}), Truth: x.Truth}); err != nil {
			return nil, err
		}
	}
	return found.Record(), nil
}

// judgeLogits returns the guesses that a temperature is fitted to. There are none if a temperature would change the task's answers.
func (c *Classifier) judgeLogits(all []LabelledLogits) (guesses []confidence.Guess, err error) {
	t, ok := c.Task().(task.Temperable)
	if !ok {
		return nil, nil
	}
	guess := t.Guesser(c.Classes)
	for _, x := range all {
		more, err := guess(x.Logits, x.Truth)
		if err != nil {
			return nil, err
		}
		guesses = append(guesses, more...)
	}
	return guesses, nil
}

// Temper folds a record, which may be nil, into the head, so that everything that reads the head agrees.
func (h *Head) Temper(r *confidence.Record) {
	if r == nil {
		return
	}
	confidence.Divide(h.Weights, r)
	confidence.Divide(h.Bias, r)
	h.Confidence, h.Calibration = r.Folded(), tempered(h.Task, h.Calibration, r)
	if h.Task == nil {
		h.Threshold = thresholdOf(slices.Concat(r.Right, r.Wrong))
	}
}

// tempered adapts a task's calibration to the temperature of a record, which may be nil.
func tempered(t task.Task, c task.Calibration, r *confidence.Record) task.Calibration {
	if t, ok := t.(task.Temperable); ok && r != nil && r.Temperature != 0 {
		return t.Temper(c, r.Temperature)
	}
	return c
}

// Examples returns the classifier's logits for some images that have targets.
func (c *Classifier) Examples(f Features) (all []task.Example) {
	for i, target := range f.Targets {
		all = append(all, task.Example{Image: i, Logits: c.RawLogits(f.Row(i), f.Logits[i*f.Outputs:][:f.Outputs]), Target: target, Group: f.Origin(i).Group})
	}
	return all
}
