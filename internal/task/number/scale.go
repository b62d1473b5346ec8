package number

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
)

// scale is the values of the bins, in ascending order. Positions count bins, and values between two bins are interpolated.
type scale []float64

const (
	mostGrades = 16 // up to so many different values each get a bin
	mostBins   = 64
)

// Bins returns the names of the logits that suit some targets. It skips those that are not numbers.
func Bins(targets []string) []string {
	var values []float64
	for _, label := range targets {
		if value, err := target.DecodeNumber(label); err == nil {
			values = append(values, value)
		}
	}
	return choose(values).names()
}

// choose returns the scale for some labels. Half of the bins follow the labels' quantiles, so that a skewed quantity is resolved where it is frequent.
// The others are evenly spaced between the 1st and 99th percentile, so that rare values have bins too, and an outlier gets only one.
func choose(values []float64) scale {
	sorted := slices.Sorted(slices.Values(values))
	distinct := slices.Compact(slices.Clone(sorted))
	if len(distinct) <= mostGrades {
		return withGaps(distinct)
	}
	n := len(sorted)
	low, high := sorted[n/100], sorted[n-1-n/100]
	share := func(v float64) float64 { // of the bins that are below a value
		below, _ := slices.BinarySearch(sorted, v)
		return (float64(below)/float64(n) + min(1, max(0, (v-low)/max(high-low, math.SmallestNonzeroFloat64)))) / 2
	}
	s := scale{sorted[0], sorted[n-1]}
	for k := 1; k < mostBins-1; k++ {
		a, b := low, high
		for range 200 {
			if middle := a/2 + b/2; share(middle) < float64(k)/(mostBins-1) {
				a = middle
			} else {
				b = middle
			}
		}
		s = append(s, min(high, max(low, snap(a, b, distinct))))
	}
	slices.Sort(s)
	return slices.Compact(s)
}

// snap returns a label in [a, b], or else a number near b with no more digits than the labels around it call for.
func snap(a, b float64, distinct []float64) float64 {
	i, _ := slices.BinarySearch(distinct, a)
	if i == 0 || i == len(distinct) || distinct[i] <= b {
		return distinct[min(i, len(distinct)-1)]
	}
	for digits := 0; ; digits++ {
		short, _ := strconv.ParseFloat(strconv.FormatFloat(b, 'e', digits, 64), 64)
		if math.Abs(short-b) <= min(distinct[i]-distinct[i-1], math.Abs(b))/8 {
			return short
		}
	}
}

// withGaps adds the grades that few labels may have missed, if the values are integers that lie close together.
func withGaps(distinct []float64) scale {
	if len(distinct) == 0 || distinct[len(distinct)-1]-distinct[0] >= mostGrades ||
		slices.ContainsFunc(distinct, func(v float64) bool { return v != math.Round(v) || math.Abs(v) > 1e15 }) {
		return distinct
	}
	var s scale
	for v := distinct[0]; v <= distinct[len(distinct)-1]; v++ {
		s = append(s, v)
	}
	return s
}

func (s scale) names() []string {
	names := make([]string, len(s))
	for k, v := range s {
		names[k] = target.EncodeNumber(v)
	}
	return names
}

// parse is the inverse of names.
func parse(names []string) (scale, error) {
	if len(names) < 2 {
		return nil, errors.New("the labels need at least two different numbers")
	}
	s := make(scale, len(names))
	for k, name := range names {
		var err error
		if s[k], err = target.DecodeNumber(name); err != nil || k > 0 && s[k] <= s[k-1] {
			return nil, fmt.Errorf("the classes of a number must be the values of its bins in ascending order, but class %d is %.40q", k, name)
		}
	}
	return s, nil
}

// graded reports whether each possible value has its own bin.
func (s scale) graded() bool { return len(s) <= mostGrades }

// position returns where a value is on the scale, or the end that it is beyond.
func (s scale) position(value float64) float64 {
	k, _ := slices.BinarySearch(s, value)
	k = min(max(k, 1), len(s)-1)
	return float64(k-1) + min(1, max(0, (value-s[k-1])/(s[k]-s[k-1])))
}

// smear writes a logistic distribution around a position (histogram loss, Imani and White 2018). The bins at the ends take its tails.
func (s scale) smear(p []float64, position float64) {
	width := 0.55 // a standard deviation of one bin
	if s.graded() {
		width = 0.14 // 3% for either neighbour
	}
	below := 0.0
	for k := range len(s) - 1 {
		upTo := 1 / (1 + elementary.Exp(min(700, (position-float64(k)-0.5)/width)))
		p[k], below = upTo-below, upTo
	}
	p[len(s)-1] = 1 - below
}

// band is the levels of a distribution's quantiles whose mean stands for the quantile in the middle. Unlike a single quantile, this mean moves smoothly
// from bin to bin, and an exported file can compute it.
type band struct{ middle, width float64 }

// band returns the band around a level. That of grades is narrow, so that the result is a whole grade.
func (s scale) band(level float64) band {
	if s.graded() {
		return band{level, 0.002}
	}
	return band{level, min(level, 1-level)}
}

// quantile returns the mean of a distribution's quantiles over a band. The step from each bin to the next counts as far as the band lies above the
// cumulative probability.
func (s scale) quantile(p []float64, b band) float64 {
	cumulative, between := 0.0, 0.0
	base := s[0]
	for k := range len(s) - 1 {
		cumulative += p[k]
		if share := 0.5 + (b.middle-cumulative)/b.width; share >= 1 {
			base = s[k+1]
		} else if share > 0 {
			between += share * (s[k+1] - s[k])
		}
	}
	return base + between
}
