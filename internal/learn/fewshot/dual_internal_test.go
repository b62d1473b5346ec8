package fewshot

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
)

func TestDualAgreesWithRidge(t *testing.T) {
	const rows, width, columns = 20, 50, 3
	r := random.New(random.PurposeTest, 1)
	draw := func(n int) (values []float32) {
		for range n {
			values = append(values, float32(r.Uniform(0, 1)))
		}
		return values
	}
	x, targets := draw(rows*width), draw(rows*columns)
	standardise(x, width, 0)
	results := func(s solver) []float32 {
		predictions := make([]float32, len(targets))
		s.leaveOneOut(predictions, targets, columns)
		return slices.Concat(predictions, s.weights(targets, columns))
	}
	got, want := results(newSolver(x, width, penalty, new(kernel.Workspace)).(*dual)), results(newRidge(x, width, penalty, new(kernel.Workspace)))
	for i := range want {
		if !(math.Abs(float64(got[i]-want[i])) < 1e-4) {
			t.Fatalf("value %d is %g, want %g", i, got[i], want[i])
		}
	}
}
