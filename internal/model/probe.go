package model

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/learn/logistic"
)

// ProbeConfig says how a linear probe is fitted.
type ProbeConfig struct {
	// C is the inverse strength of the L2 penalty, with scikit-learn's meaning: the sum of the losses + |W|^2 / (2 C) is
	// minimised, and the intercepts are not penalised.
	C float64
	// Tolerance ends the fit: the largest entry of the gradient of the mean loss and its penalty, in nat.
	Tolerance float64
	// Iterations of L-BFGS at most.
	Iterations int
	// Balanced weights an image by n / (K n_c), for n images of K classes, n_c of its own: rare classes count as much as
	// frequent ones (scikit-learn's class_weight="balanced").
	Balanced bool
}

// DefaultProbeConfig is what reports use: scikit-learn's C and tolerance, and as many iterations as these need.
func DefaultProbeConfig() ProbeConfig { return ProbeConfig{C: 1, Tolerance: 1e-4, Iterations: 1000} }

// Validate says what is wrong with a configuration.
func (c ProbeConfig) Validate() error {
	var faults []error
	if !(c.C > 0) || math.IsInf(c.C, 0) {
		faults = append(faults, fmt.Errorf("linear probe: C is %v; it must be above 0", c.C))
	}
	if !(c.Tolerance > 0) {
		faults = append(faults, fmt.Errorf("linear probe: the tolerance is %v; it must be above 0", c.Tolerance))
	}
	if c.Iterations < 1 {
		faults = append(faults, fmt.Errorf("linear probe: %d iterations; there must be at least 1", c.Iterations))
	}
	return errors.Join(faults...)
}

// LinearProbe is multinomial logistic regression on frozen features, the usual measure of how well a linear classifier
// separates classes by them. Features are standardised by the mean and deviation of the training images.
type LinearProbe struct {
	Classes    []int     // the labels that the training images have, ascending
	Weights    []float64 // [len(Classes), width], of the standardised features
	Intercepts []float64 // [len(Classes)]
	Loss       float64   // mean cross-entropy of the training images with the penalty, in nat
	Iterations int
	Converged  bool // the gradient is within the tolerance

	scale standard
}

// FitProbe fits a linear probe, by L-BFGS from zeros. The parameters, their sums over images and the optimiser are
// float64; the products with features are the kernels' float32. The result does not depend on threads.
func FitProbe(train Features, c ProbeConfig, threads int) (*LinearProbe, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	p, targets, err := newProbe(train)
	if err != nil {
		return nil, fmt.Errorf("linear probe: training images: %w", err)
	}
	power := 0.0
	if c.Balanced {
		power = 1
	}
	s, err := logistic.Solve(logistic.Problem{
		Width: train.Width, Classes: len(p.Classes), Features: train.Rows().Map(p.scale.apply).Copy(nil), Labels: targets,
		Balance: fewshot.ClassWeights(targets, len(p.Classes), power), Penalty: 1 / (c.C * float64(len(targets))),
		Tolerance: c.Tolerance, Iterations: c.Iterations, Threads: threads,
	})
	if err != nil {
		return nil, fmt.Errorf("linear probe: %w", err)
	}
	p.Weights, p.Intercepts, p.Loss, p.Iterations, p.Converged = s.Weights, s.Intercepts, s.Loss, s.Iterations, s.Converged
	return p, nil
}

// FitMeans returns the nearest-class-mean classifier: for standardised features x, a class with the mean m has the logit x m - |m|² / 2. It takes one
// pass over the images, where FitProbe takes hundreds.
func FitMeans(train Features) (*LinearProbe, error) {
	p, targets, err := newProbe(train)
	if err != nil {
		return nil, fmt.Errorf("class means: training images: %w", err)
	}
	for _, members := range subset.ByClass(targets, len(p.Classes)) {
		mean := train.Rows().Pick(members).Map(p.scale.apply).Mean()
		p.Weights, p.Intercepts = append(p.Weights, vector.Convert[float64](mean)...), append(p.Intercepts, -vector.Dot(mean, mean)/2)
	}
	return p, nil
}

// newProbe returns a probe without weights, and each image's index in its Classes.
func newProbe(train Features) (p *LinearProbe, targets []int, err error) {
	if err := train.check(); err != nil {
		return nil, nil, err
	}
	p, targets = &LinearProbe{Classes: slices.Compact(slices.Sorted(slices.Values(train.Labels)))}, make([]int, len(train.Labels))
	for i, label := range train.Labels {
		targets[i], _ = slices.BinarySearch(p.Classes, label)
	}
	p.scale, err = standardOf(train)
	return p, targets, err
}

// Visit calls visit for each image with the scores of the probe's classes, from several goroutines.
func (p *LinearProbe) Visit(test Features, threads int, visit func(image int, scores []float64)) {
	test.Rows().Map(p.scale.apply).Products(vector.Convert[float32](p.Weights), threads, func(i int, products []float32) {
		scores := slices.Clone(p.Intercepts)
		for c, v := range products {
			scores[c] += float64(v)
		}
		visit(i, scores)
	})
}

// Share is Accuracy for features that are known to fit.
func (p *LinearProbe) Share(test Features, threads int) float64 {
	var right atomic.Int64
	p.Visit(test, threads, func(i int, scores []float64) {
		if best := vector.Argmax(scores); p.Classes[best] == test.Labels[i] && !math.IsNaN(scores[best]) {
			right.Add(1)
		}
	})
	return float64(right.Load()) / float64(len(test.Labels))
}

// Accuracy is the share of images whose largest logit is their label. Equal logits go to the smaller label; a label
// that no training image has is never met.
func (p *LinearProbe) Accuracy(test Features, threads int) (float64, error) {
	if test.Width != len(p.scale.mean) {
		return 0, fmt.Errorf("linear probe: features of width %d and %d", len(p.scale.mean), test.Width)
	}
	if err := test.check(); err != nil {
		return 0, fmt.Errorf("linear probe: test images: %w", err)
	}
	return p.Share(test, threads), nil
}

// Probe is the accuracy on the test images of a linear probe that is fitted to the training images.
func Probe(train, test Features, c ProbeConfig, threads int) (float64, error) {
	p, err := FitProbe(train, c, threads)
	if err != nil {
		return 0, err
	}
	return p.Accuracy(test, threads)
}

// check refuses features without images or labels.
func (f Features) check() error {
	if len(f.Labels) == 0 || f.Width < 1 {
		return errors.New("there are none")
	}
	for i, l := range f.Labels {
		if l < 0 {
			return fmt.Errorf("image %d has no label", i)
		}
	}
	return nil
}

// standard brings features to mean 0 and deviation 1. A feature that never changes becomes 0.
type standard struct {
	mean, scale []float64 // [width]; scale is 1 / deviation
}

func standardOf(f Features) (standard, error) {
	n := float64(len(f.Labels))
	s := standard{mean: make([]float64, f.Width), scale: make([]float64, f.Width)}
	for at := 0; at < len(f.Values); at += f.Width {
		for j, x := range f.Values[at : at+f.Width] {
			s.mean[j] += float64(x)
		}
	}
	for j := range s.mean {
		s.mean[j] /= n
	}
	for at := 0; at < len(f.Values); at += f.Width {
		for j, x := range f.Values[at : at+f.Width] {
			d := float64(x) - s.mean[j]
			s.scale[j] += float64(d * d)
		}
	}
	for j, sum := range s.scale {
		deviation := math.Sqrt(sum / n)
		if math.IsNaN(deviation) || math.IsInf(deviation, 0) {
			return standard{}, fmt.Errorf("feature %d has standard deviation %v", j, deviation)
		}
		// A mean of equal numbers may miss them by their rounding, which is not a deviation.
		s.scale[j] = 1 / deviation
		if deviation <= 1e-12*math.Abs(s.mean[j]) {
			s.scale[j] = 0
		}
	}
	return s, nil
}

// apply standardises one image's features in place.
func (s standard) apply(row []float32) {
	for j, x := range row {
		row[j] = float32((float64(x) - s.mean[j]) * s.scale[j])
	}
}
