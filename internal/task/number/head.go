package number

import (
	"context"
	"errors"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/task"
	"pupil/internal/task/classes"
)

// FitHead implements task.Teacher. The answers are distributions over the bins.
func (t Task) FitHead(ctx context.Context, d *dataset.Dataset, images []int, p fewshot.Problem) (*task.Head, error) {
	return task.FitTargets(ctx, t, d, images, p)
}

// Blend mixes the distributions.
func (Task) Blend(logits, own, other []float32, share float64) {
	classes.Task{}.Blend(logits, own, other, share)
}

// Fit regresses the labels' positions on the features, and turns the result into a distribution by Bayes' rule; see [likelihood].
func (Task) Fit(ctx context.Context, names, targets []string, p fewshot.Problem) (*task.Head, error) {
	s, err := parse(names)
	if err != nil {
		return nil, err
	}
	if p.Labels = task.Labelled(targets); !slices.Contains(p.Labels, 0) {
		return nil, errors.New("no image has a number; label some")
	}
	r, err := fewshot.NewRegression(ctx, p, false)
	if err != nil {
		return nil, err
	}
	positions := make([]float32, len(r.Images))
	for i, image := range r.Images {
		value, err := target.DecodeNumber(targets[image])
		if err != nil {
			return nil, err
		}
		positions[i] = float32(s.position(value))
	}
	fit, leftOut := r.Solve(positions, 1), r.LeaveOneOut(positions, 1)
	estimates, err := r.Apply(fit)
	if err != nil {
		return nil, err
	}
	l, h := s.likelihood(positions, leftOut), &task.Head{Bias: make([]float32, len(s))}
	for k, z := range l.logits(fit.Bias[0]) {
		h.Bias[k] = float32(z)
		for _, w := range fit.Weights {
			h.Weights = append(h.Weights, float32(l.slopes[k]*float64(w)))
		}
	}
	for _, estimate := range estimates {
		h.Answers = append(h.Answers, probabilities(l.logits(estimate))...)
	}
	for i, image := range r.Images {
		h.Validated = append(h.Validated, task.Example{Image: image, Logits: l.logits(leftOut[i]), Target: targets[image]})
	}
	return h, nil
}

// likelihood gives the bins' logits as linear functions of a regression's estimate.
//
// For an image of bin k, the estimate is taken to be Gaussian, with a mean that is linear in k. The logit is the logarithm of that density, without what
// all bins share, plus that of the bin's frequency. So the answer of a teacher that sees nothing of the quantity is the labels' own distribution.
type likelihood struct{ slopes, offsets []float64 }

// likelihood fits one to the labels' positions, and to estimates that were made without them.
func (s scale) likelihood(positions, estimates []float32) likelihood {
	n := float64(len(positions))
	centre, usual := float64(vector.Flat(positions, 1).Mean()[0]), float64(vector.Flat(estimates, 1).Mean()[0])
	counts, smeared := slices.Repeat([]float64{1 / float64(len(s))}, len(s)), make([]float64, len(s))
	var xx, xy, yy float64
	for i, position := range positions {
		x, y := float64(position)-centre, float64(estimates[i])-usual
		xx, xy, yy = xx+float64(x*x), xy+float64(x*y), yy+float64(y*y)
		s.smear(smeared, float64(position))
		for k, p := range smeared {
			counts[k] += p
		}
	}
	const leastDeviation = 0.25 // of the posterior, in bins
	gain := max(0, xy) / max(xx, 1e-9)
	variance := max((yy-float64(gain*xy))/max(1, n-2), float64(gain*gain*leastDeviation*leastDeviation), 1e-9)
	var l likelihood
	for k, count := range counts {
		shift := float64(gain * (float64(k) - centre)) // of the bin's mean estimate from the usual one
		l.slopes = append(l.slopes, shift/variance)
		l.offsets = append(l.offsets, elementary.Log(count)-float64(shift*(usual+float64(shift/2)))/variance)
	}
	return l
}

func (l likelihood) logits(estimate float32) []float64 {
	z := make([]float64, len(l.slopes))
	for k, slope := range l.slopes {
		z[k] = float64(slope*float64(estimate)) + l.offsets[k]
	}
	return z
}

// probabilities is a softmax that has the same bits on all machines. It overwrites the logits.
func probabilities(logits []float64) []float32 {
	top, sum := slices.Max(logits), 0.0
	for k, z := range logits {
		logits[k] = elementary.Exp(max(z-top, -60))
		sum += logits[k]
	}
	for k := range logits {
		logits[k] /= sum
	}
	return vector.Convert[float32](logits)
}
