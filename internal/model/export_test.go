package model

import "pupil/internal/task/classes"

// Top lists the k most probable classes. Ties go to the earlier class.
func Top(names []string, probabilities []float64, k int) []classes.Guess {
	top := classes.Top(names, probabilities, k)
	guesses := make([]classes.Guess, len(top))
	for i, g := range top {
		guesses[i] = g
	}
	return guesses
}

// Probabilities are those of the classes for an image's pooled features. Sums are in float64, in the features' order.
func (h *Head) Probabilities(pooled []float32) []float64 { return Softmax(h.Logits(pooled)) }
