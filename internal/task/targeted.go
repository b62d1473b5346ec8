package task

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/learn/fewshot"
)

// Targeted is a task whose labels are the images' targets, not their classes. Everywhere, names are those of the logits.
type Targeted interface {
	Pooled

	// Check returns an error unless Predict and Readout can take these names and this calibration, which may be nil.
	Check(names []string, c Calibration) error

	// Encoder returns a function that writes the probabilities that a target asks of the logits, and Unknown where it asks nothing.
	Encoder(names []string) func(target string, wanted []float64) error

	// Fit fits a head to the features in p, given a target for each row ("": none). It ignores p's labels. The head's Answers, Assigned and Validated
	// refer to these rows.
	Fit(ctx context.Context, names, targets []string, p fewshot.Problem) (*Head, error)

	// Calibrate adapts predictions to labelled images that the network has not learned from. Without any it returns the default.
	Calibrate(names []string, examples []Example) (Calibration, error)

	Reviewer
}

// Unknown stands for the probability of a logit about which a label says nothing.
const Unknown = -1

// Calibration is the settings of a task's predictions that are fitted after training, such as thresholds.
type Calibration []float64

// Example is a labelled image, with the logits of a network that has not learned from it.
type Example struct {
	Image  int // its number
	Logits []float64
	Target string
	Group  string // as in Truth
}

// Validate scores examples by cross-validation, so that none is predicted with a calibration that it has a part in.
func Validate(t Targeted, names []string, examples []Example) (Scorer, error) {
	const folds = 10
	assigned := make([]int, len(examples))
	for i := range assigned {
		assigned[i] = i % folds
	}
	scorer := t.NewScorer()
	for others, held := range subset.Folds(assigned) {
		if err := ScoreCalibrated(t, scorer, names, subset.Pick(examples, others), subset.Pick(examples, held)); err != nil {
			return nil, err
		}
	}
	return scorer, nil
}

// ScoreCalibrated calibrates a task on the validation examples, and adds its predictions for the test examples to a scorer.
func ScoreCalibrated(t Targeted, scorer Scorer, names []string, validation, test []Example) error {
	c, err := t.Calibrate(names, validation)
	if err != nil {
		return err
	}
	for _, e := range test {
		p := t.Predict(Outputs{Names: names, Logits: slices.Clone(e.Logits), Calibration: c}, Options{Top: 1})
		if err := scorer.Add(p, Truth{Target: e.Target, Group: e.Group}); err != nil {
			return err
		}
	}
	return nil
}
