package fewshot

import (
	"math"
	"testing"
)

// TestClassWeights: the mean weight of all images is 1; with a power of 1 each class counts as much as any other.
func TestClassWeights(t *testing.T) {
	labels := []int{0, 0, 0, 1, -1} // and no image of class 2
	for power, want := range map[float64][3]float64{1: {2. / 3, 2, 1}, 0.5: {4 / math.Sqrt(3) / (math.Sqrt(3) + 1), 4 / (math.Sqrt(3) + 1), 1}} {
		for class, w := range ClassWeights(labels, 3, power) {
			if math.Abs(w-want[class]) > 1e-12 {
				t.Errorf("power %g: class %d has the weight %v, want %v", power, class, w, want[class])
			}
		}
	}
}
