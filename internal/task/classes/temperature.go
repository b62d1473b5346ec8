package classes

import (
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

var _ task.Temperable = Task{}

// Guesser gives one guess for each image.
func (Task) Guesser(names []string) func([]float64, task.Truth) ([]confidence.Guess, error) {
	return func(logits []float64, t task.Truth) ([]confidence.Guess, error) {
		return []confidence.Guess{{Logits: logits, Right: names[vector.Argmax(logits)] == t.Class}}, nil
	}
}

// Temper changes nothing, since the order of the classes does not depend on the temperature.
func (Task) Temper(c task.Calibration, _ float64) task.Calibration { return c }
