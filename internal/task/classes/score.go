package classes

import (
	"fmt"
	"math"

	"pupil/internal/base/plural"
	"pupil/internal/task"
)

// NewScorer measures top-1 accuracy.
func (Task) NewScorer() task.Scorer { return &accuracy{} }

type accuracy struct{ right, images int }

func (a *accuracy) Add(p task.Prediction, t task.Truth) error {
	if t.Class == "" {
		return nil
	}
	a.images++
	if p.(Prediction).Classes[0].Class == t.Class {
		a.right++
	}
	return nil
}

func (a *accuracy) Score() task.Score {
	right, images := float64(a.right), float64(max(1, a.images))
	return task.Score{
		Name: "accuracy", Value: right / images, Margin: Margin(right/images, a.images), Images: a.images,
		Text: fmt.Sprintf("right: %d of %s whose class is known, %.1f%%", a.right, plural.Count(a.images, "image"), 100*right/images),
	}
}

// z is the normal quantile of a 95% interval.
const z = 1.96

// Interval is the 95% interval (Wilson 1927) of a share that was measured on n images.
func Interval(share float64, n int) (low, high float64) {
	middle, margin := (share*float64(n)+z*z/2)/(float64(n)+z*z), Margin(share, n)
	return max(0, middle-margin), min(1, middle+margin)
}

// Margin is half the width of Interval.
func Margin(share float64, n int) float64 {
	if n < 1 {
		return 1
	}
	count := float64(n)
	return z / (1 + z*z/count) * math.Sqrt(share*(1-share)/count+z*z/(4*count*count))
}
