package feed

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/task/classes"
)

// Stored answers follow their images into a batch. They and the features are blended as the images are.
func TestAnswers(t *testing.T) {
	answers := []float32{1, 0, 0.5, 0.5, 0.2, 0.8}
	for _, c := range []struct{ shares, want []float64 }{{nil, []float64{0.2, 0.8, 1, 0}}, {[]float64{0.25, 0.25}, []float64{0.4, 0.6, 0.8, 0.2}}} {
		b := &Batch{Samples: []dataset.Sample{{Index: 2}, {Index: 0}}, Shares: c.shares}
		b.answer(classes.Task{}, answers, 2)
		features := b.blended(slices.Concat(answers[4:], answers[:2]))
		for i, want := range c.want {
			if math.Abs(float64(features[i])-want) > 1e-6 {
				t.Errorf("shares %v: features %v", c.shares, features)
			}
			if logit := float64(b.Known.Logits[i]); math.IsInf(logit, 0) || math.Abs(math.Exp(logit)-want) > 1e-6 {
				t.Errorf("shares %v: logits %v", c.shares, b.Known.Logits)
			}
		}
	}
}
