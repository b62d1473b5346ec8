package fewshot

import (
	"slices"
	"testing"
)

func TestOtherClassesAreNotForcedIntoOne(t *testing.T) {
	p, truth := clusters(100, 100, 100, 100, 100, 100, 100, 100)
	label := func(classes int) {
		for i, class := range truth {
			if p.Classes, p.Labels[i] = classes, -1; class < classes && i%100 < 20 {
				p.Labels[i] = class
			}
		}
	}
	others := func(h *Head) (marked int, confidence float32) {
		for i := 400; i < 800; i++ {
			if confidence += slices.Max(h.Answers[4*i:][:4]) / 400; h.Strays[i] {
				marked++
			}
		}
		return marked, confidence
	}
	label(4)
	_, forced := others(fitted(t, p))
	p.Open = true
	if marked, confidence := others(fitted(t, p)); marked < 300 || confidence > forced-0.1 {
		t.Errorf("%d of 400 are marked, and their confidence is %.2f instead of %.2f", marked, confidence, forced)
	}
	label(8)
	open := fitted(t, p)
	if p.Open = false; !slices.Equal(open.Answers, fitted(t, p).Answers) {
		t.Error("the answers change although all classes have labels")
	}
}

// The features share a large mean, as SigLIP's do, so unrelated images have a cosine of about a half.
func TestOutliersGetNoClassHoweverManyTheyAre(t *testing.T) {
	for _, others := range []int{0, 5, 400} {
		p, truth := clusters(50, 50, 50, others)
		p.Classes, p.Open, p.Outliers = 3, true, true
		for i, class := range truth {
			if p.Labels[i] = -1; class < 3 && i%50 < 20 {
				p.Labels[i] = class
			} else if class == 3 {
				clear(p.Features[i*p.Width:][:p.Width*2/3])
			}
		}
		h := fitted(t, p)
		for i, class := range truth {
			if answer := h.Answers[3*i:][:3]; (slices.Min(answer) == slices.Max(answer)) != (class == 3) {
				t.Fatalf("with %d others, image %d of class %d has the answer %v", others, i, class, answer)
			}
		}
	}
}
