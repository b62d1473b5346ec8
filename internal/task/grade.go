package task

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
)

// Grader judges single images, which is what validation in training and the sheet of mistakes need. A Scorer's measure, such as the mAP, has no value for one.
type Grader interface {
	// Grade compares a prediction with an image's label, which is not empty. out has the names and the logits that the prediction was made from.
	Grade(p Prediction, out Outputs, t Truth) (Grade, error)
}

// Grade says how good the prediction for one image is. Right and Loss decide when a run ends, so they must have the same bits on every processor.
type Grade struct {
	Right float64 // the share of the answer that is right, from 0 to 1
	Loss  float64 // 0 for a perfect answer, and about 1 for a useless one. Unlike Right, it moves with every change of the logits

	// For people:
	Label, Answer string
	Confidence    float64 // of a single answer; 0: there is no such figure
}

// WorseFirst orders mistakes: the most confident first, or else those with the least right and the highest loss.
func WorseFirst(a, b Grade) int {
	if a.Confidence > 0 {
		return cmp.Compare(b.Confidence, a.Confidence)
	}
	return cmp.Or(cmp.Compare(a.Right, b.Right), cmp.Compare(b.Loss, a.Loss))
}

// Brier returns the squared distance between the softmax of the logits and the one-hot label, which is -1 for a class without a logit.
func Brier[T float32 | float64](logits []T, label int) float64 {
	var sum, squares, own float64
	largest := float32(slices.Max(logits))
	for i, z := range logits {
		e := elementary.Exp(float64(float32(z) - largest)) // math.Exp differs between processors
		sum, squares = sum+e, squares+float64(e*e)
		if i == label {
			own = e
		}
	}
	if math.IsNaN(sum) {
		return 2
	}
	return 1 - 2*own/sum + squares/(sum*sum)
}
