package fewshot

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// named returns clusters without labels, with noisy zero-shot scores that favour the first class.
func named(counts ...int) (p Problem, truth []int) {
	p, truth = clusters(counts...)
	p.Names = &Names{Other: -1}
	r := random.New(random.PurposeTest, 2)
	for i, class := range truth {
		scores := make([]float32, p.Classes)
		for k := range scores {
			scores[k] = float32(10 + r.Normal())
		}
		scores[0]++
		scores[class] += 2
		p.Labels[i], p.Names.Scores = -1, append(p.Names.Scores, scores...)
	}
	return p, truth
}

func TestRefine(t *testing.T) {
	for name, counts := range map[string][]int{"even": {100, 100, 100, 100}, "uneven": {30, 300, 100, 20}, "absent": {0, 150, 0, 150}} {
		p, truth := named(counts...)
		zeroShot := 0.0
		for i, class := range truth {
			if vector.Argmax(p.Names.Scores[i*p.Classes:][:p.Classes]) == class {
				zeroShot += 1 / float64(len(truth))
			}
		}
		h := fitted(t, p)
		if answers, logits := right(p, h, truth); min(answers, logits) < max(0.9, zeroShot+0.1) {
			t.Errorf("%s: %.3f of the answers are right, %.3f by the logits, and %.3f of the scores", name, answers, logits, zeroShot)
		}
		p.Threads = 3
		if !slices.Equal(fitted(t, p).Answers, h.Answers) {
			t.Errorf("%s: other bits with three threads", name)
		}
	}
}

func TestOtherTakesWhatNoNameFits(t *testing.T) {
	for _, counts := range [][]int{{60, 60, 0}, {60, 60, 20}, {60, 60, 400}, {60, 60}} {
		p, truth := named(counts...)
		p.Names.Other = len(counts) - 1
		for at := range p.Names.Scores {
			if truth[at/p.Classes] == p.Names.Other {
				p.Names.Scores[at] -= 12
			}
		}
		if answers, _ := right(p, fitted(t, p), truth); answers < 0.95 {
			t.Errorf("%v: %.3f of the answers are right", counts, answers)
		}
	}
}

func TestALowScoreAloneMakesNoStray(t *testing.T) {
	p, truth := named(100, 100, 30)
	all := p.Names.Scores
	p.Classes, p.Names.Scores = 2, nil // the third cluster has no name
	for i, class := range truth {
		scores := all[3*i:][:2]
		if class == 2 || i == 0 {
			clear(scores)
		}
		p.Names.Scores, p.Likeness = append(p.Names.Scores, scores...), append(p.Likeness, slices.Max(scores))
	}
	got := fitted(t, p).Strays
	if found := subset.Where(len(got), func(i int) bool { return got[i] }); len(found) < 27 || found[0] < 200 {
		t.Errorf("strays: %v", found)
	}
}

func TestRefineOddProblems(t *testing.T) {
	single, _ := named(1, 0)
	alike, _ := named(20, 20)
	clear(alike.Features)
	labelled, truth := named(3, 3)
	labelled.Labels = truth
	for _, p := range []Problem{single, alike, labelled} {
		if slices.ContainsFunc(fitted(t, p).Answers, func(v float32) bool { return !(v >= 0 && v <= 1) }) {
			t.Errorf("%d images: the answers are not probabilities", len(p.Labels))
		}
	}
}

// Ridge regression recovers a linear function, and a row's prediction does not depend on its own target.
func TestLeaveOneOut(t *testing.T) {
	p, _ := clusters(100, 100)
	standardise(p.Features, p.Width, 0)
	var want []float32
	for row := range slices.Chunk(p.Features, p.Width) {
		want = append(want, 3+row[0]-2*row[40])
	}
	r, got := newRidge(p.Features, p.Width, 1e-3, new(kernel.Workspace)), make([]float32, len(want))
	for i := range want {
		targets := slices.Clone(want)
		targets[i] += 10
		r.leaveOneOut(got, targets, 1)
		if math.Abs(float64(got[i]-want[i])) > 1e-3 {
			t.Fatalf("row %d: got %v, want %v", i, got[i], want[i])
		}
	}
}

func TestEachNetworkCountsTheSame(t *testing.T) {
	p, truth := clusters(50, 50, 50)
	copy(p.Labels, truth)
	p.Second = 24
	want := fitted(t, p)
	for at := range p.Features {
		if at%p.Width >= p.Width-p.Second {
			p.Features[at] *= 1024
		}
	}
	if !slices.Equal(fitted(t, p).Answers, want.Answers) {
		t.Error("the scale of the second network's features changes the answers")
	}
}

// A name that means nothing loses its class, unless the labels correct it.
func TestCalibrate(t *testing.T) {
	p, truth := named(100, 100, 100, 100)
	labelled, _ := clusters(100, 100, 100, 100)
	p.Labels = labelled.Labels
	for i := range truth {
		p.Names.Scores[i*p.Classes+3] = -10
	}
	before, _ := right(p, fitted(t, p), truth)
	names, err := Calibrate(t.Context(), p)
	if err != nil {
		t.Fatal(err)
	}
	p.Threads = 3
	if again, _ := Calibrate(t.Context(), p); !slices.Equal(again.Scores, names.Scores) {
		t.Error("other bits with three threads")
	}
	p.Names = names
	if after, _ := right(p, fitted(t, p), truth); before > 0.8 || after < 0.95 {
		t.Errorf("%.3f of the answers are right, and %.3f once calibrated", before, after)
	}
}
