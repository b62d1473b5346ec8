package classes

import (
	"slices"

	"pupil/internal/task"
)

// Grade takes the Brier score for the loss. That is at most 2, whereas cross-entropy lets a few wrong labels outweigh all progress as a student grows confident.
func (Task) Grade(p task.Prediction, out task.Outputs, t task.Truth) (task.Grade, error) {
	guess := p.(Prediction).Classes[0]
	g := task.Grade{Loss: task.Brier(out.Logits, slices.Index(out.Names, t.Class)), Label: t.Class, Answer: guess.Class, Confidence: guess.Probability}
	if guess.Class == t.Class {
		g.Right = 1
	}
	return g, nil
}
