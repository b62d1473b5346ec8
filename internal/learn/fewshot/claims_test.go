package fewshot

import (
	"slices"
	"testing"

	"pupil/internal/kernel/vector"
)

// lookalikes returns three classes of 100 images, of which the last resembles the second, and has so many of its images.
func lookalikes(last int, labels ...int) (Problem, []int) {
	p, truth := clusters(100, 100, last)
	for i, class := range truth {
		if p.Labels[i] = -1; i%100 < labels[class] {
			p.Labels[i] = class
		}
		if row := p.Features[i*p.Width:]; class == 2 {
			row[1], row[2] = row[1]+4, row[2]-1
		}
	}
	return p, truth
}

func TestClassWithManyLabelsLeavesItsNeighbourItsImages(t *testing.T) {
	for _, last := range []int{40, 100} { // without and with unlabelled images of its own
		p, truth := lookalikes(last, 5, 5, 40)
		share := func(h *Head, of, given int) float64 {
			var n, all float64
			for i, class := range truth {
				if class != of {
					continue
				}
				if all++; vector.Argmax(h.Answers[3*i:][:3]) == given {
					n++
				}
			}
			return n / all
		}
		before, labels := share(fitted(t, p), 1, 2), slices.Clone(p.Labels)
		p.CheckClaims = true
		h := fitted(t, p)
		if claimed, kept := share(h, 1, 2), share(h, 2, 2); before < 0.3 || claimed > 0.1 || kept < 0.85 || !slices.Equal(labels, p.Labels) {
			t.Errorf("with %d images, the class claims %.2f of its neighbour's instead of %.2f, and keeps %.2f of its own", last, claimed, before, kept)
		}
	}
}

func TestClaimsOfEvenClassesStand(t *testing.T) {
	p, _ := lookalikes(100, 10, 10, 10)
	want := fitted(t, p).Answers
	if p.CheckClaims = true; !slices.Equal(fitted(t, p).Answers, want) {
		t.Error("the answers have changed")
	}
}
