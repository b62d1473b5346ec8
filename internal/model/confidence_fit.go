package model

import (
	"math"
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
	Passed []float64 // the tempered logits of a cascade's teacher, which answers in the classifier's place; nil: none
}

// mostJudged bounds the images of a fit, and so its time and the size of its record.
func (c *Classifier) mostJudged() int { return min(5000, max(200, 2_000_000/len(c.Classes))) }

// FitFeatures is fitConfidence for images whose labels index some classes.
func (c *Classifier) FitFeatures(f Features, classes []string) (*confidence.Record, error) {
	var all []LabelledLogits
	for _, i := range subset.Spread(subset.All(len(f.Labels)), c.mostJudged()) {
		all = append(all, LabelledLogits{Logits: c.RawLogits(f.Row(i), f.Logits[i*f.Outputs:][:f.Outputs]), Truth: task.Truth{Class: classes[f.Labels[i]]}})
	}
	return c.FitConfidence(all)
}

// FitExamples is fitConfidence for tags or a number.
func (c *Classifier) FitExamples(examples []task.Example) (*confidence.Record, error) {
	var all []LabelledLogits
	for _, e := range examples {
		all = append(all, LabelledLogits{Logits: e.Logits, Truth: task.Truth{Target: e.Target}})
	}
	return c.FitConfidence(all)
}

// FitConfidence chooses a temperature, and records the answers at it. The classifier's bias and priors stay. It returns nil for too few images.
func (c *Classifier) FitConfidence(all []LabelledLogits) (r *confidence.Record, err error) {
	if len(all) < LeastImages {
		return nil, nil
	}
	all, r = subset.Spread(all, c.mostJudged()), c.Confidence.Unmeasured()
	if r.Temperature, err = c.fitTemperature(all); err != nil {
		return nil, err
	}
	if r.Right, r.Wrong, err = c.answersAt(all, r, nil); err != nil {
		return nil, err
	}
	for i := range r.Priors {
		if p := &r.Priors[i]; p.Name == confidence.LabelPrior && p.Offsets != nil { // images from home say nothing about the answers at a site
			p.Right, p.Wrong, err = c.answersAt(all, r, p.Offsets)
		}
	}
	return r, err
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

// answersAt returns the confidences of the right and the wrong answers at a record's temperature, and under the offsets of a prior, which may be nil.
func (c *Classifier) answersAt(all []LabelledLogits, r *confidence.Record, offsets []float64) (right, wrong []float64, err error) {
	var found confidence.Record
	calibration := tempered(c.task, c.Untempered, r)
	for _, x := range all {
		out := task.Outputs{Names: c.Classes, Logits: slices.Clone(x.Logits), Calibration: calibration}
		confidence.Divide(out.Logits, r)
		copy(out.Logits, x.Passed)
		confidence.Shift(out.Logits, &confidence.Record{Bias: offsets})
		if err := RecordAnswers(&found, c.Task().Predict(out, task.Options{Top: 1}), x.Truth); err != nil {
			return nil, nil, err
		}
	}
	return found.Right, found.Wrong, nil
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

// RecordAnswers adds each label of a prediction that the truth can judge.
func RecordAnswers(r *confidence.Record, p task.Prediction, truth task.Truth) error {
	sortable, ok := p.(task.Sortable)
	if !ok {
		return nil
	}
	right, unknown, err := sortable.Expected(truth)
	for _, label := range sortable.Labels().Labels {
		if !slices.Contains(unknown, label.Name) {
			r.Add(math.Floor(1e6*label.Confidence)/1e6, slices.Contains(right, label.Name))
		}
	}
	return err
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
		all = append(all, task.Example{Image: i, Logits: c.RawLogits(f.Row(i), f.Logits[i*f.Outputs:][:f.Outputs]), Target: target})
	}
	return all
}
