package plan

import (
	"math"
	"testing"

	"pupil/coordinator/plan/threshold"
)

func TestAfford(t *testing.T) {
	for name, c := range map[string]struct {
		allowance
		pace       float64
		affordable int
		minutes    float64
	}{
		"time for all":    {allowance{60, 1}, 0.5, 100, 50},
		"time for some":   {allowance{10, 1}, 0.5, 20, 50},
		"four machines":   {allowance{10, 4}, 0.5, 80, 12.5},
		"overdue":         {allowance{-1, 1}, 0.5, 0, 50},
		"cached features": {allowance{0, 1}, 0, 100, 0},
	} {
		if affordable, minutes := c.afford(c.pace, 100); affordable != c.affordable || minutes != c.minutes {
			t.Errorf("%s: %d of 100 images, and %g minutes for all", name, affordable, minutes)
		}
	}
}

func TestForecast(t *testing.T) {
	images := split{train: part{images: 2500}, unlabelled: 2400}
	for affordable, want := range map[float64]float64{5000: 0.856, 1500: 0.845, 300: 0.79, threshold.LeastUnlabelled - 1: math.Inf(-1)} {
		if got := forecast(0.9, 1, 100, images, allowance{affordable, 1}); got != want && math.Abs(got-want) > 1e-9 {
			t.Errorf("with time for %g more images: %g, want %g", affordable, got, want)
		}
	}
}
