package confidence

import (
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
)

// Temperatures are within these bounds. Below the lower one, a tag's threshold could round to 1 in float32.
const coldest, hottest = 0.2, 20

// Guess is a classifier's logits for one question, and whether the highest is right. A yes or no has the logits z and 0.
type Guess struct {
	Logits []float64
	Right  bool
}

// odds are those against the highest logit, at a temperature.
func odds(logits []float64, temperature float64) (sum float64) {
	top := slices.Max(logits)
	for _, z := range logits {
		sum += elementary.Exp(max((z-top)/temperature, -700))
	}
	return max(sum-1, 1e-15)
}

// Fit returns the temperature (Guo et al. 2017) at which the top probability best says whether a guess is right, by log loss. As in Laplace's rule,
// each right guess counts as slightly wrong, so that a few guesses without a mistake do not give certainty.
func Fit(guesses []Guess) float64 {
	doubt := 1 / float64(len(guesses)+2)
	return minimise(coldest, func(temperature float64) (loss float64) {
		for _, g := range guesses {
			against, wrong := odds(g.Logits, temperature), 1.0
			if g.Right {
				wrong = doubt
			}
			loss += elementary.Log(1+against) - float64(wrong*elementary.Log(against))
		}
		return loss
	})
}

// Storable rounds a temperature as Fit does, and keeps it within the bounds.
func Storable(temperature float64) float64 {
	return min(max(math.Round(100*temperature)/100, coldest), hottest)
}

// Soften returns the temperature, from 1 up, at which the mean top probability of some logits falls to a target.
func Soften(logits [][]float64, target float64) float64 {
	return minimise(1, func(temperature float64) float64 {
		mean := 0.0
		for _, row := range logits {
			mean += 1 / (1 + odds(row, temperature)) / float64(len(logits))
		}
		return math.Abs(mean - target)
	})
}

// minimise is a ternary search on a logarithmic scale, to two decimals.
func minimise(lowest float64, f func(temperature float64) float64) float64 {
	low, high := elementary.Log(lowest), elementary.Log(hottest)
	for range 18 {
		if third := (high - low) / 3; f(elementary.Exp(low+third)) < f(elementary.Exp(high-third)) {
			high -= third
		} else {
			low += third
		}
	}
	return Storable(elementary.Exp((low + high) / 2))
}

// Divide applies a record's temperature to logits, or to the weights that make them. The record may be nil.
func Divide[F float32 | float64](values []F, r *Record) {
	if r != nil && r.Temperature != 0 {
		for i, v := range values {
			values[i] = F(float64(v) / r.Temperature)
		}
	}
}
