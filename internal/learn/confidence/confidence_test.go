package confidence_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/learn/confidence"
)

func TestFitFindsTheTemperature(t *testing.T) {
	for _, want := range []float64{0.5, 1, 8} {
		r := random.New(random.PurposeTest, 1)
		var guesses []confidence.Guess
		for range 5000 {
			z := 5 * r.Float64()
			guesses = append(guesses, confidence.Guess{Logits: []float64{0, z * want, 0}, Right: r.Float64() < 1/(1+2*math.Exp(-z))})
		}
		if got := confidence.Fit(guesses); math.Abs(got/want-1) > 0.06 {
			t.Errorf("%v, want %v", got, want)
		}
	}
	if got := confidence.Fit(slices.Repeat([]confidence.Guess{{Logits: []float64{math.Log(21), 0}, Right: true}}, 20)); got != 1 {
		t.Errorf("20 of 20 should give odds of 21 to 1, but the temperature is %v", got)
	}
}

func TestSoftenNeverSharpens(t *testing.T) {
	for target, want := range map[float64]float64{0.75: 2, 0.99: 1} {
		if got := confidence.Soften([][]float64{{math.Log(9), 0}}, target); got != want {
			t.Errorf("to %v: %v, want %v", target, got, want)
		}
	}
}

func TestReachNeedsEnoughAnswers(t *testing.T) {
	r := confidence.Record{Right: slices.Repeat([]float64{0.9}, 98), Wrong: []float64{0.5}}
	for i, want := range []bool{false, true, false} { // with 98 right, with 99, and with a mistake that is as confident
		if cut, ok := r.Reach(0.99); ok != want || cut.Answers != 98+i {
			t.Errorf("%+v: %v", cut, ok)
		}
		r.Add(0.9, i == 0)
	}
}

// With calibrated confidences that are uniform up to 1, the true precision from c on is (c+1)/2.
func TestReachHoldsOnAverage(t *testing.T) {
	r, sum, reached := random.New(random.PurposeTest, 2), 0.0, 0.0
	for range 500 {
		var record confidence.Record
		for range 200 {
			c := 1 - r.Float64()/5
			record.Add(c, r.Float64() < c)
		}
		if cut, ok := record.Reach(0.95); ok {
			sum, reached = sum+(cut.Confidence+1)/2, reached+1
		}
	}
	if mean := sum / reached; !(math.Abs(mean-0.95) < 0.003) {
		t.Errorf("a mean precision of %v", mean)
	}
}

func TestToShow(t *testing.T) {
	for _, n := range []int{20, 130, 5000} {
		low, _ := confidence.Interval(0.9, n)
		for _, goal := range []float64{0.3, 0.8, 0.95} {
			needed := confidence.ToShow(goal, 0.9, low)
			begins, _ := confidence.Interval(min(1, needed), n)
			if needed <= 1 && math.Abs(begins-goal) > 1e-9 || needed > 1 && begins >= goal {
				t.Errorf("%v of %d images are to show %v, but their interval begins at %v", needed, n, goal, begins)
			}
		}
	}
}
