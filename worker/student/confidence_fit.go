package student

import (
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/frequency"
	"pupil/internal/task"
)

// labelledLogits are a classifier's logits for an image that it has not learned from, before any temperature.
type labelledLogits struct {
	logits []float64
	truth  task.Truth
	passed []float64 // the tempered logits of a cascade's teacher, which answers in the classifier's place; nil: none
}

// mostJudged bounds the images of a fit, and so its time and the size of its record.
func (c *Classifier) mostJudged() int { return min(5000, max(200, 2_000_000/len(c.Classes))) }

// fitFeatures is fitConfidence for images whose labels index some classes.
func (c *Classifier) fitFeatures(f Features, classes []string) (*confidence.Record, error) {
	var all []labelledLogits
	for _, i := range subset.Spread(subset.All(len(f.Labels)), c.mostJudged()) {
		all = append(all, labelledLogits{logits: c.rawLogits(f.Row(i), f.Logits[i*f.Outputs:][:f.Outputs]), truth: task.Truth{Class: classes[f.Labels[i]]}})
	}
	return c.fitConfidence(all)
}

// fitExamples is fitConfidence for tags or a number.
func (c *Classifier) fitExamples(examples []task.Example) (*confidence.Record, error) {
	var all []labelledLogits
	for _, e := range examples {
		all = append(all, labelledLogits{logits: e.Logits, truth: task.Truth{Target: e.Target}})
	}
	return c.fitConfidence(all)
}

// fitConfidence chooses a temperature, and records the answers at it. The classifier's bias and priors stay. It returns nil for too few images.
func (c *Classifier) fitConfidence(all []labelledLogits) (r *confidence.Record, err error) {
	if len(all) < leastImages {
		return nil, nil
	}
	all, r = subset.Spread(all, c.mostJudged()), c.confidence.Unmeasured()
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
func (c *Classifier) fitTemperature(all []labelledLogits) (float64, error) {
	if c.confidence != nil && c.confidence.Evidence {
		var sample frequency.Sample
		for _, x := range all {
			sample.Logits, sample.Labels = append(sample.Logits, x.logits), append(sample.Labels, slices.Index(c.Classes, x.truth.Class))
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
func (c *Classifier) answersAt(all []labelledLogits, r *confidence.Record, offsets []float64) (right, wrong []float64, err error) {
	var found confidence.Record
	calibration := tempered(c.task, c.calibration, r)
	for _, x := range all {
		out := task.Outputs{Names: c.Classes, Logits: slices.Clone(x.logits), Calibration: calibration}
		confidence.Divide(out.Logits, r)
		copy(out.Logits, x.passed)
		confidence.Shift(out.Logits, &confidence.Record{Bias: offsets})
		if err := recordAnswers(&found, c.Task().Predict(out, task.Options{Top: 1}), x.truth); err != nil {
			return nil, nil, err
		}
	}
	return found.Right, found.Wrong, nil
}

// judgeLogits returns the guesses that a temperature is fitted to. There are none if a temperature would change the task's answers.
func (c *Classifier) judgeLogits(all []labelledLogits) (guesses []confidence.Guess, err error) {
	t, ok := c.Task().(task.Temperable)
	if !ok {
		return nil, nil
	}
	guess := t.Guesser(c.Classes)
	for _, x := range all {
		more, err := guess(x.logits, x.truth)
		if err != nil {
			return nil, err
		}
		guesses = append(guesses, more...)
	}
	return guesses, nil
}

// recordAnswers adds each label of a prediction that the truth can judge.
func recordAnswers(r *confidence.Record, p task.Prediction, truth task.Truth) error {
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

// temper folds a record, which may be nil, into the head, so that everything that reads the head agrees.
func (h *Head) temper(r *confidence.Record) {
	if r == nil {
		return
	}
	confidence.Divide(h.Weights, r)
	confidence.Divide(h.Bias, r)
	h.confidence, h.calibration = r.Folded(), tempered(h.task, h.calibration, r)
	if h.task == nil {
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
