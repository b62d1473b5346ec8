package fewshot

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// Calibrate corrects the scores of a problem's Names by its labels, so that a name which the model misreads does little harm. Each name gets the offset
// that fits the labelled images best, and the logits of a head on the labels alone are added. docs/few-labels.md has the trials.
// An image from a site gets only the offsets, since [Adapt] adds a head that suits the site.
//
// Every class must have a label.
func Calibrate(ctx context.Context, p Problem) (*Names, error) {
	names := &Names{Scores: slices.Clone(p.Names.Scores), Other: p.Names.Other}
	offsets := nameOffsets(p)
	p.Names, p.Information = nil, 0
	head, err := Train(ctx, p)
	if err != nil {
		return nil, err
	}
	return names, p.batches(func(first int, rows vector.Rows) {
		head.Logits(rows, p.Threads, func(i int, logits []float32) {
			scores := names.Scores[(first+i)*p.Classes:]
			if p.away(first + i) {
				clear(logits)
			}
			for k, logit := range logits {
				scores[k] += offsets[k] + logit
			}
		})
	})
}

// nameOffsets minimises the cross-entropy of the labelled images' scores by gradient descent.
func nameOffsets(p Problem) []float32 {
	const steps = 300 // each moves an offset by up to about 1
	labelled := subset.Where(len(p.Labels), func(i int) bool { return p.Labels[i] >= 0 })
	largest := 0
	for _, members := range subset.ByClass(p.Labels, p.Classes) {
		largest = max(largest, len(members))
	}
	offsets, logP, belief := make([]float32, p.Classes), make([]float64, p.Classes), make([]float64, p.Classes)
	for range steps {
		gradient := make([]float64, p.Classes)
		for _, image := range labelled {
			softmax(p.Names.Scores[image*p.Classes:][:p.Classes], offsets, logP, belief)
			belief[p.Labels[image]]--
			for k, excess := range belief {
				gradient[k] += excess
			}
		}
		for k, g := range gradient {
			offsets[k] -= float32(g / float64(largest))
		}
	}
	return offsets
}
