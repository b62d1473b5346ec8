package classes

import (
	"fmt"

	"pupil/internal/base/plural"
	"pupil/internal/learn/confidence"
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
		Name: "accuracy", Value: right / images, Margin: confidence.Margin(right/images, a.images), Images: a.images,
		Text: fmt.Sprintf("right: %d of %s whose class is known, %.1f%%", a.right, plural.Count(a.images, "image"), 100*right/images),
	}
}
