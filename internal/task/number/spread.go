package number

import (
	"errors"
	"math"

	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/task"
)

// coverage is the share of new images whose value is within their range.
const coverage = 0.9

// spread says how wide ranges are: they leave out a tail on either side of the distribution at a temperature.
type spread struct{ tail, temperature float64 }

const (
	leastTail = 0.02
	mostTail  = 0.35
)

func spreadOf(c task.Calibration) spread {
	if c == nil {
		return spread{(1 - coverage) / 2, 1}
	}
	return spread{c[0], c[1]}
}

// widened returns the spread at some width from 0 to 1. The tails shrink first, and then the temperature rises.
func widened(width float64) spread {
	if width < 0.5 {
		return spread{mostTail * math.Pow(leastTail/mostTail, 2*width), 1}
	}
	return spread{leastTail, math.Pow(100, 2*width-1)}
}

// ends returns the range of a prediction.
func (s scale) ends(logits []float64, by spread) (low, high float64) {
	p := make([]float64, len(logits))
	for k, z := range logits {
		p[k] = z / by.temperature
	}
	vector.Softmax(p)
	return s.quantile(p, s.band(by.tail)), s.quantile(p, s.band(1-by.tail))
}

// Check wants names that are ascending values, and a tail and a temperature.
func (Task) Check(names []string, c task.Calibration) error {
	if c != nil && (len(c) != 2 || !(c[0] > 0 && c[0] < 0.5) || !(c[1] >= 1 && c[1] <= 1e6)) {
		return errors.New("the calibration of a number must be a tail between 0 and 0.5, and a temperature of 1 or more")
	}
	_, err := parse(names)
	return err
}

// Calibrate finds the narrowest spread whose ranges hold for 90% of n + 1 examples, as split conformal prediction does (Lei et al. 2018). That would fall short
// on new images about half of the time, so it adds a margin that makes it a quarter. With very few examples, the ranges hold for all of them, and are
// no narrower than the default.
func (Task) Calibrate(names []string, examples []task.Example) (task.Calibration, error) {
	s, err := parse(names)
	if err != nil {
		return nil, err
	}
	values := make([]float64, len(examples))
	for i, e := range examples {
		if values[i], err = target.DecodeNumber(e.Target); err != nil {
			return nil, err
		}
	}
	const quartile = 0.67 // of the normal distribution
	n := float64(len(examples))
	needed := int(math.Ceil(coverage*(n+1) + quartile*math.Sqrt(n*coverage*(1-coverage))))
	enough := func(by spread) bool {
		covered := 0
		for i, e := range examples {
			if low, high := s.ends(e.Logits, by); low <= values[i] && values[i] <= high {
				covered++
			}
		}
		return covered >= min(needed, len(examples)) && (needed <= len(examples) || by.tail <= spreadOf(nil).tail)
	}
	narrow, wide := 0.0, 1.0
	for range 12 {
		if middle := (narrow + wide) / 2; enough(widened(middle)) {
			wide = middle
		} else {
			narrow = middle
		}
	}
	by := widened(wide)
	return task.Calibration{by.tail, by.temperature}, nil
}
