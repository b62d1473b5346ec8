package fewshot

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// linearProblem has features far from the origin, and two targets that are linear in them.
func linearProblem(images, width int) (p Problem, targets []float32) {
	r := random.New(random.PurposeTest, 2)
	p = Problem{Width: width, Labels: make([]int, images)}
	for range images {
		row := make([]float32, width)
		for j := range row {
			row[j] = float32(30 + 7*r.Normal())
		}
		p.Features, targets = append(p.Features, row...), append(targets, (row[0]-row[1])/10+3, row[2]/7)
	}
	return p, targets
}

func regression(t *testing.T, p Problem) *Regression {
	t.Helper()
	r, err := NewRegression(t.Context(), p, false)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// refit predicts the first target of a row from the other rows where it is known. The features are scaled as for all rows.
func refit(p Problem, targets []float32, row int) float32 {
	x := slices.Clone(p.Features)
	standardise(x, p.Width, 0)
	var kept, y []float32
	for i := range p.Labels {
		if i != row && !math.IsNaN(float64(targets[2*i])) {
			kept, y = append(kept, x[i*p.Width:][:p.Width]...), append(y, targets[2*i])
		}
	}
	mean := vector.Flat(kept, p.Width).Mean()
	for i := range kept {
		kept[i] -= mean[i%p.Width]
	}
	w := newRidge(kept, p.Width, penalty, new(kernel.Workspace)).weights(y, 1)
	return vector.Flat(y, 1).Mean()[0] + vector.Dot32(w, x[row*p.Width:][:p.Width]) - vector.Dot32(w, mean)
}

func TestRegressionLeavesOneOut(t *testing.T) {
	for _, width := range []int{8, 64} { // fewer features than images, and more
		for unknown, tolerance := range map[int]float64{0: 1e-4, 1: 0.05, 10: 1e-4, 30: 1e-4} { // very few are completed, which is not exact
			p, targets := linearProblem(40, width)
			for i := range unknown {
				targets[2*i] = float32(math.NaN())
			}
			r := regression(t, p)
			leftOut := r.LeaveOneOut(targets, 2)
			fitted, _ := r.Apply(r.Solve(targets, 2))
			for i := range p.Labels {
				got := leftOut[2*i]
				if i < unknown { // the fit has not seen it either
					got = fitted[2*i]
				}
				if want := refit(p, targets, i); !(math.Abs(float64(got-want)) < tolerance) {
					t.Errorf("width %d, %d unknown: image %d gets %g, and %g from a fit without it", width, unknown, i, got, want)
					break
				}
			}
		}
	}
}

func TestRegressionAppliesToRawFeatures(t *testing.T) {
	p, targets := linearProblem(600, 8)
	for i := 400; i < 600; i++ {
		p.Labels[i] = -1
	}
	var first []float32
	for _, p.Threads = range []int{1, 3} {
		r := regression(t, p)
		h := r.Solve(targets[:800], 2)
		got, err := r.Apply(h)
		if err != nil || first != nil && !slices.Equal(got, first) {
			t.Fatalf("%d threads change the bits: %v", p.Threads, err)
		}
		first = got
		for i, want := range targets {
			own := vector.Dot32(h.Weights[i%2*8:][:8], p.Features[i/2*8:][:8]) + h.Bias[i%2]
			if math.Abs(float64(own-want)) > 0.05 || math.Abs(float64(own-got[i])) > 1e-4 {
				t.Fatalf("target %d is %g; the weights give %g, Apply %g", i, want, own, got[i])
			}
		}
	}
}
