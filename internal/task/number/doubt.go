package number

import (
	"math"
	"slices"
	"strconv"

	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/task"
)

// Doubts reports the grades that are improbable, or the measurements that are far from their estimates.
func (Task) Doubts(names []string, examples []task.Example) ([]task.Doubt, error) {
	s, err := parse(names)
	if err != nil || len(examples) == 0 {
		return nil, err
	}
	values, estimates, scores := make([]float64, len(examples)), make([]float64, len(examples)), make([]float64, len(examples))
	for i, e := range examples {
		if values[i], err = target.DecodeNumber(e.Target); err != nil {
			return nil, err
		}
		p := distribution(e.Logits)
		estimates[i], scores[i] = s.quantile(p, s.band(0.5)), wrongGrade(p, int(math.Round(s.position(values[i]))))
	}
	if !s.graded() {
		scores = s.outlying(values, estimates)
	}
	var doubts []task.Doubt
	for _, i := range subset.Where(len(examples), func(i int) bool { return scores[i] >= 0.5 && values[i] != estimates[i] }) {
		d := task.Doubt{Image: examples[i].Image, Label: exact(values[i]), Score: scores[i], Reason: "looks lower"}
		if estimates[i] > values[i] {
			d.Reason = "looks higher"
		}
		low, high := s.ends(examples[i].Logits, spreadOf(nil))
		d.Suggested = s.text(estimates[i], high-low)
		if moved, ok := slipped(values[i], estimates[i]); ok && (!s.graded() || moved == estimates[i]) {
			d.Suggested, d.Reason = exact(moved), "the decimal point may have slipped"
		}
		doubts = append(doubts, d)
	}
	return doubts, nil
}

// wrongGrade returns the probability that a grade is wrong, if a share of all labels are random. docs/check.md has the figures.
func wrongGrade(p []float64, grade int) float64 {
	const share = 0.1
	random := share / float64(len(p))
	return random / (random + (1-share)*p[grade])
}

// outlying scores the errors of estimates from 0 to 1, where 0.5 is just unusual. An error must be unusual both as a difference and as a ratio,
// since nobody knows which of the two suits the quantity.
func (s scale) outlying(values, estimates []float64) []float64 {
	const limit = 3 // times the error that 85% stay within; 4.3 standard deviations, if errors are Gaussian
	sizes := slices.DeleteFunc(slices.Clone(values), func(v float64) bool { return v == 0 })
	if len(sizes) == 0 {
		return make([]float64, len(values))
	}
	for i, v := range sizes {
		sizes[i] = math.Abs(v)
	}
	unit := vector.Median(sizes) / 10
	scores := slices.Repeat([]float64{1}, len(values))
	for _, to := range []func(float64) float64{func(v float64) float64 { return v }, func(v float64) float64 { return math.Asinh(v / unit) }} {
		misses := make([]float64, len(values))
		var informative []float64
		for i, v := range values {
			if misses[i] = math.Abs(to(v) - to(estimates[i])); s.position(v) > 0 { // a frequent lowest value, such as 0, makes errors look small
				informative = append(informative, misses[i])
			}
		}
		if informative == nil {
			return make([]float64, len(values))
		}
		slices.Sort(informative)
		usual := limit * informative[len(informative)*85/100]
		for i, miss := range misses {
			scores[i] = min(scores[i], miss/max(miss+usual, math.SmallestNonzeroFloat64))
		}
	}
	sorted := slices.Sorted(slices.Values(values))
	low, high := sorted[len(sorted)*15/100], sorted[len(sorted)*85/100]
	for i, v := range values {
		if v <= low && estimates[i] < v || v >= high && estimates[i] > v { // the estimate has run into the bins of the wrong labels
			scores[i] = 0
		}
	}
	return scores
}

// slipped returns a value with its decimal point moved by up to three places, if that brings it close to the estimate.
func slipped(value, estimate float64) (moved float64, ok bool) {
	const near = 0.2 // powers of ten
	apart := math.Log10(estimate / value)
	places := math.Round(apart)
	if !(math.Abs(apart-places) <= near) || places == 0 || math.Abs(places) > 3 {
		return 0, false
	}
	moved, _ = strconv.ParseFloat(strconv.FormatFloat(value*math.Pow(10, places), 'e', 13, 64), 64) // without the product's rounding error
	return moved, true
}

// Guess is as uncertain as the distribution is wide, in bins.
func (Task) Guess(names []string, logits []float64) (label string, uncertainty float64) {
	s, _ := parse(names) // Check has accepted them
	p, centre, square := distribution(logits), 0.0, 0.0
	for k, share := range p {
		x := 2 * float64(k) / float64(len(p)-1)
		centre, square = centre+share*x, square+share*x*x
	}
	low, high := s.ends(logits, spreadOf(nil))
	return s.text(s.quantile(p, s.band(0.5)), high-low), max(0, square-centre*centre)
}

// text writes an estimate whose range has some width. A grade keeps all its digits.
func (s scale) text(estimate, width float64) string {
	if s.graded() {
		return exact(s[int(math.Round(s.position(estimate)))])
	}
	return rounded(estimate, width)
}

// exact writes a value with all its digits.
func exact(value float64) string { return rounded(value, math.Abs(value)*1e-15) }

func distribution(logits []float64) []float64 {
	p := slices.Clone(logits)
	vector.Softmax(p)
	return p
}
