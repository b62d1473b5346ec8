package tags

import (
	"fmt"
	"slices"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

const usualThreshold = 0.5

// Check wants a threshold between 0 and 1 for each tag.
func (Task) Check(names []string, c task.Calibration) error {
	if c != nil && (len(c) != len(names) || slices.ContainsFunc(c, func(p float64) bool { return !(p > 0 && p < 1) })) {
		return fmt.Errorf("each of the %d tags needs a threshold between 0 and 1", len(names))
	}
	return nil
}

// Calibrate gives each tag the threshold with the best F1 score, if it has enough examples for and against it.
//
// The best threshold on few examples is mostly chance. So scores near a threshold count partly on either side, and a step away from the usual
// threshold must pay for itself.
func (t Task) Calibrate(names []string, examples []task.Example) (task.Calibration, error) {
	const (
		enough = 3
		blur   = 0.5  // in logits
		toll   = 0.15 // images' worth of F1, for each squared logit
	)
	wanted, err := t.encodeAll(names, examples)
	if err != nil {
		return nil, err
	}
	thresholds := slices.Repeat([]float64{usualThreshold}, len(names))
	for k := range names {
		yes, no := split(examples, wanted, k)
		if min(len(yes), len(no)) < enough {
			continue
		}
		best := -1.0
		for percent := 5; percent <= 95; percent += 5 {
			z, positives := confidence.Logit(float64(percent)/100), float64(len(yes))
			found, mistaken := above(yes, z, blur), above(no, z, blur)
			if f1 := 2*found/(positives+found+mistaken) - toll*z*z/positives; f1 > best {
				best, thresholds[k] = f1, float64(percent)/100
			}
		}
	}
	return thresholds, nil
}

// encodeAll returns what each example's target asks of the logits.
func (t Task) encodeAll(names []string, examples []task.Example) ([][]float64, error) {
	encode, wanted := t.Encoder(names), make([][]float64, len(examples))
	for i, e := range examples {
		wanted[i] = make([]float64, len(names))
		if err := encode(e.Target, wanted[i]); err != nil {
			return nil, err
		}
	}
	return wanted, nil
}

// split returns tag k's logits of the examples that have it, and of those that do not.
func split(examples []task.Example, wanted [][]float64, k int) (yes, no []float64) {
	for i, e := range examples {
		switch wanted[i][k] {
		case 1:
			yes = append(yes, e.Logits[k])
		case 0:
			no = append(no, e.Logits[k])
		}
	}
	return yes, no
}

// above counts the logits above a threshold. Those within twice the blur of it count in part.
func above(logits []float64, threshold, blur float64) (count float64) {
	for _, z := range logits {
		count += min(1, max(0, 0.5+(z-threshold)/(4*blur)))
	}
	return count
}

// Thresholds returns the score from which each tag applies, given a calibration that may be nil.
func Thresholds(names []string, c task.Calibration) []float64 {
	if c == nil {
		return slices.Repeat([]float64{usualThreshold}, len(names))
	}
	return c
}

var _ task.Temperable = Task{}

// Guesser gives a guess of yes or no for each tag that the label decides.
func (t Task) Guesser(names []string) func([]float64, task.Truth) ([]confidence.Guess, error) {
	encode, wanted := t.Encoder(names), make([]float64, len(names))
	return func(logits []float64, truth task.Truth) (guesses []confidence.Guess, err error) {
		if err := encode(truth.Target, wanted); err != nil {
			return nil, err
		}
		for k, z := range logits {
			if wanted[k] != task.Unknown {
				guesses = append(guesses, confidence.Guess{Logits: []float64{z, 0}, Right: (z > 0) == (wanted[k] == 1)})
			}
		}
		return guesses, nil
	}
}

// Temper returns the thresholds at which the same tags apply after the logits are divided by a temperature.
func (Task) Temper(c task.Calibration, temperature float64) (tempered task.Calibration) {
	const margin = 1e-7 // keeps them from 0 and 1, also in float32
	for _, threshold := range c {
		tempered = append(tempered, min(1-margin, max(margin, confidence.Sigmoid(confidence.Logit(threshold)/temperature))))
	}
	return tempered
}
