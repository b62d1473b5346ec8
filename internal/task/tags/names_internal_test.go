package tags

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
)

// TestGuess: names with levels of their own find a frequent and a rare tag, leave an absent one absent, and do not overrule a label.
func TestGuess(t *testing.T) {
	const images, n = 400, 3
	has := func(image, tag int) bool { return tag == 0 && image%2 == 0 || tag == 1 && image%40 == 1 }
	r, logits := random.New(random.PurposeTest, 1), make([]float32, images*n)
	for i := range logits {
		if logits[i] = []float32{-20, 5, 30}[i%n] + float32(r.Uniform(-1.5, 1.5)); has(i/n, i%n) {
			logits[i] += 12
		}
	}
	labels := slices.Repeat([]float32{float32(math.NaN())}, len(logits))
	labels[0] = 0
	guess(labels, logits, n)
	if labels[0] != 0 {
		t.Errorf("a label became %g", labels[0])
	}
	for i := 1; i < len(labels); i++ {
		if labels[i] > 0.5 != has(i/n, i%n) {
			t.Fatalf("image %d has tag %d with the probability %g", i/n, i%n, labels[i])
		}
	}
}
