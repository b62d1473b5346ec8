package classes

import (
	"context"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/fewshot"
	"pupil/internal/task"
)

// FitHead fits a softmax classifier, whose answers are probabilities. Images without features get their smoothed labels.
func (Task) FitHead(ctx context.Context, d *dataset.Dataset, images []int, p fewshot.Problem) (*task.Head, error) {
	labels, err := d.Labels(ctx)
	if err != nil {
		return nil, err
	}
	fit, err := fewshot.Fit(ctx, p)
	if err != nil {
		return nil, err
	}
	n := p.Classes
	h := &task.Head{Head: *fit}
	h.Answers, h.Strays = fewshot.Smoothed(labels, n, 0.1), make([]bool, len(labels))
	for i, image := range images {
		copy(h.Answers[image*n:], fit.Answers[i*n:][:n])
		h.Strays[image] = fit.Strays[i]
	}
	h.Assign(labels, images)
	return h, nil
}

// Blend writes the logarithms of the mixed probabilities.
func (Task) Blend(logits, own, other []float32, share float64) {
	const least = 1e-12
	for k, p := range own {
		mixed := float64((1-share)*float64(p)) + float64(share*float64(other[k]))
		logits[k] = float32(elementary.Log(max(mixed, least)))
	}
}
