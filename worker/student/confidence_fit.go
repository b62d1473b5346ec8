package student

import (
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// labelledLogits are a classifier's logits for an image that it has not learned from, before any temperature.
type labelledLogits struct {
	logits []float64
	truth  task.Truth
	passed task.Prediction // of a cascade's teacher, which replaces the classifier's own; nil: none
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

// fitConfidence chooses a temperature, and records the answers at it. It returns nil for too few images.
func (c *Classifier) fitConfidence(all []labelledLogits) (*confidence.Record, error) {
	if len(all) < leastImages {
		return nil, nil
	}
	all = subset.Spread(all, c.mostJudged())
	guesses, err := c.judgeLogits(all)
	if err != nil {
		return nil, err
	}
	r, fitted := &confidence.Record{}, *c
	if fitted.confidence = r; len(guesses) > 0 {
		r.Temperature = confidence.Fit(guesses)
	}
	for _, x := range all {
		out := task.Outputs{Names: c.Classes, Logits: slices.Clone(x.logits), Calibration: fitted.Calibration()}
		confidence.Divide(out.Logits, r)
		answer := x.passed
		if answer == nil {
			answer = c.Task().Predict(out, task.Options{Top: 1})
		}
		if err := recordAnswers(r, answer, x.truth); err != nil {
			return nil, err
		}
	}
	return r, nil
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
