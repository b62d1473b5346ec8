package fewshot

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
)

// clusters are noisy points around a centre for each class, so many of each, of which the first two have their label. It returns the true ones too.
func clusters(counts ...int) (p Problem, truth []int) {
	r := random.New(random.PurposeTest, 1)
	p = Problem{Width: 48, Classes: len(counts), Information: 1}
	for class, count := range counts {
		for i := range count {
			for j := range p.Width {
				v := 5 + r.Normal()
				if j == class {
					v += 4
				}
				p.Features = append(p.Features, float32(v))
			}
			if truth, p.Labels = append(truth, class), append(p.Labels, -1); i < 2 {
				p.Labels[len(truth)-1] = class
			}
		}
	}
	return p, truth
}

func fitted(t *testing.T, p Problem) *Head {
	t.Helper()
	h, err := Fit(t.Context(), p)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// right is the share of right answers, and of right classes by the head's logits.
func right(p Problem, h *Head, truth []int) (answers, logits float64) {
	for i, class := range truth {
		row, scores := h.Answers[i*p.Classes:][:p.Classes], slices.Clone(h.Bias)
		for k := range scores {
			for j, v := range p.Features[i*p.Width:][:p.Width] {
				scores[k] += v * h.Weights[k*p.Width+j]
			}
		}
		if row[class] == slices.Max(row) {
			answers += 1 / float64(len(truth))
		}
		if scores[class] == slices.Max(scores) {
			logits += 1 / float64(len(truth))
		}
	}
	return answers, logits
}

func TestUnlabelledImagesHelp(t *testing.T) {
	for _, counts := range [][]int{{100, 100, 100, 100}, {300, 140, 65, 30}} {
		p, truth := clusters(counts...)
		answers, logits := right(p, fitted(t, p), truth)
		p.Information = 0
		alone, _ := right(p, fitted(t, p), truth)
		if min(answers, logits) < alone+0.05 {
			t.Errorf("%v: %.3f of the answers are right, %.3f by the logits; from labels alone %.3f", counts, answers, logits, alone)
		}
	}
}

func TestHintsStartTheHead(t *testing.T) {
	p, truth := clusters(100, 100, 100)
	for i, class := range truth {
		hint := []float64{0.1, 0.1, 0.1}
		hint[(class+i%4/3)%3] = 0.8 // a quarter are wrong
		p.Labels[i], p.Hints = -1, append(p.Hints, hint...)
	}
	if answers, _ := right(p, fitted(t, p), truth); answers < 0.9 {
		t.Errorf("%.3f of the answers are right, and 0.75 of the hints", answers)
	}
}

func TestALabelIsItsImagesAnswer(t *testing.T) {
	p, _ := clusters(50, 50)
	p.Labels[10] = 1
	if answer := fitted(t, p).Answers[20:22]; answer[1] < trust || math.Abs(float64(answer[0]+answer[1])-1) > 1e-6 {
		t.Error(answer)
	}
}

func TestSameBitsWithThreads(t *testing.T) {
	p, _ := clusters(700, 600, 500)
	want := fitted(t, p)
	p.Threads = 3
	if got := fitted(t, p); !slices.Equal(got.Answers, want.Answers) || !slices.Equal(got.Weights, want.Weights) {
		t.Error("other bits")
	}
}

func TestLearnPrior(t *testing.T) {
	if even := learnPrior([]float64{0.3, 0.36, 0.34}).logs; even[0] != even[1] {
		t.Errorf("a small spread is taken for real: %v", even)
	}
	if skewed := learnPrior([]float64{0.8, 0.12, 0.08}).logs; math.Abs(math.Exp(skewed[0]-skewed[2])-10) > 0.1 {
		t.Errorf("10 to 1 becomes %v", skewed)
	}
}

func TestSampleKeepsRareClasses(t *testing.T) {
	labels := slices.Concat(slices.Repeat([]int{-1, -1, 0}, 3*enough), []int{1})
	counts := map[int]int{}
	for _, image := range sample(labels, 2, enough) {
		counts[labels[image]]++
	}
	if counts[-1] != enough || counts[0] != enough/2 || counts[1] != 1 {
		t.Error(counts)
	}
}

func TestOddProblems(t *testing.T) {
	alike, _ := clusters(30, 30)
	clear(alike.Features)
	single, _ := clusters(1, 1)
	for _, p := range []Problem{alike, single} {
		if slices.ContainsFunc(fitted(t, p).Answers, func(v float32) bool { return !(v >= 0 && v <= 1) }) {
			t.Errorf("%d images: answers that are no probabilities", len(p.Labels))
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Fit(ctx, alike); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	if _, err := Fit(t.Context(), Problem{}); err == nil {
		t.Error("no images were enough")
	}
}

func TestStraysHaveNoPartInTheFit(t *testing.T) {
	p, _ := clusters(40, 40, 40)
	want, kept := fitted(t, p), len(p.Labels)
	for i := range 30 * p.Width {
		p.Features = append(p.Features, float32(5-10*(i%2))) // at right angles to all others
	}
	p.Labels = append(p.Labels, slices.Repeat([]int{-1}, 30)...)
	got := fitted(t, p)
	if slices.Index(got.Strays, true) != kept || slices.Contains(got.Strays[kept:], false) {
		t.Errorf("strays: %v", got.Strays)
	}
	if even := got.Answers[kept*p.Classes:]; !slices.Equal(got.Weights, want.Weights) || slices.Max(even) != slices.Min(even) {
		t.Errorf("they changed the head, or their answers are %v", even)
	}
}

func TestValidate(t *testing.T) {
	p, truth := clusters(20, 20, 3, 1)
	p.Labels = truth
	if share, tried, err := Validate(t.Context(), p); err != nil || tried != 43 || share < 0.85 {
		t.Errorf("%v of %d, %v", share, tried, err)
	}
	for i := range p.Labels {
		p.Labels[i] = i % 4 // which a head can learn by heart, but not predict
	}
	if share, _, err := Validate(t.Context(), p); err != nil || share > 0.5 {
		t.Errorf("with labels that mean nothing: %v, %v", share, err)
	}
}

func TestStraysByWords(t *testing.T) {
	p := Problem{Labels: []int{-1, -1, -1, -1, -1, -1, 0}, Likeness: []float32{6, 8, 9, 2, 0.3, -2, 7}}
	got, err := strays(p)
	if want := []bool{false, false, false, false, true, true, false}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, want %v: %v", got, want, err)
	}
}

func TestValidateManyClasses(t *testing.T) {
	p := Problem{Width: 32, Classes: 400}
	for i := range 3 * p.Classes {
		centre, noise := random.New(random.PurposeTest, 1, uint64(i/3)), random.New(random.PurposeTest, 2, uint64(i))
		for range p.Width {
			p.Features = append(p.Features, float32(centre.Normal()+0.3*noise.Normal()))
		}
		p.Labels = append(p.Labels, i/3)
	}
	if share, tried, err := Validate(t.Context(), p); err != nil || tried != 1200 || share < 0.99 {
		t.Errorf("%v of %d, %v", share, tried, err)
	}
}

func TestBalanceFindsARareClass(t *testing.T) {
	p, truth := clusters(300, 100)
	copy(p.Labels, truth[:310])
	for i, class := range truth { // so that the classes overlap
		p.Features[i*p.Width+class] -= 2.5
	}
	p.Information = 0
	plain, _ := right(p, fitted(t, p), truth)
	p.Balance = 1
	if balanced, _ := right(p, fitted(t, p), truth); balanced < plain+0.01 {
		t.Errorf("%.3f right with balance, %.3f without", balanced, plain)
	}
}
