package model

import (
	"errors"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/kernel/vector"
)

// Validated is what cross-validation reports about a probe: each image is judged by a probe that was fitted to others.
type Validated struct {
	C        float64 // inverse strength of the penalty
	Loss     float64 // mean cross-entropy, in nat
	Accuracy float64
	Images   int
}

// Cross-validation compares penalties that are ten times as strong as the next, on a sample of the images: the best C, which does not
// grow with the number of images, is about the same for all of them.
const (
	folds   = 5
	sampled = 3000 // images
)

var penalties = []float64{1e-5, 1e-4, 1e-3, 1e-2, 1e-1, 1, 10, 100} // C

// usualPenalty is the index of the one with which the search begins.
const usualPenalty = 3

// ErrSingles says that no class has enough images to hold one out.
var ErrSingles = errors.New("cross-validation: no class has two images")

// ChoosePenalty chooses a probe's C by cross-validation: the one with the lowest cross-entropy, which is a finer measure than the
// accuracy and keeps the probabilities honest. The others of the configuration stay. Each class needs two images.
func ChoosePenalty(train Features, c ProbeConfig, threads int) (Validated, error) {
	if err := train.check(); err != nil {
		return Validated{}, err
	}
	if len(train.Labels) > sampled {
		train = train.Pick(dataset.SpreadLabels(train.Labels, sampled))
	}
	parts := split(train.Labels)
	c.C = penalties[usualPenalty]
	best, err := validate(train, parts, c, threads)
	if err != nil {
		return Validated{}, err
	}
	for _, step := range []int{1, -1} { // the loss has one minimum
		for i := usualPenalty + step; i >= 0 && i < len(penalties) && best.C == penalties[i-step]; i += step {
			c.C = penalties[i]
			v, err := validate(train, parts, c, threads)
			if err != nil {
				return Validated{}, err
			}
			if v.Loss < best.Loss {
				best = v
			}
		}
	}
	if math.IsInf(best.Loss, 1) {
		return Validated{}, ErrSingles
	}
	return best, nil
}

// split gives each image a fold, those of a class in turn.
func split(labels []int) []int {
	seen, parts := map[int]int{}, make([]int, len(labels))
	for i, l := range labels {
		parts[i] = seen[l] % folds
		seen[l]++
	}
	return parts
}

// validate judges each image by a probe of the other folds. Images whose class only their own fold has do not count.
func validate(train Features, parts []int, c ProbeConfig, threads int) (Validated, error) {
	v := Validated{C: c.C}
	for fit, held := range subset.Folds(parts) {
		if len(fit) == 0 {
			continue
		}
		p, err := FitProbe(train.Pick(fit), c, threads)
		if err != nil {
			return Validated{}, err
		}
		p.Visit(train.Pick(held), 1, func(i int, scores []float64) {
			class, known := slices.BinarySearch(p.Classes, train.Labels[held[i]])
			if !known {
				return
			}
			v.Images++
			if vector.Argmax(scores) == class {
				v.Accuracy++
			}
			v.Loss -= math.Log(max(Softmax(scores)[class], math.SmallestNonzeroFloat64))
		})
	}
	if v.Images == 0 {
		v.Loss = math.Inf(1)
		return v, nil
	}
	v.Loss /= float64(v.Images)
	v.Accuracy /= float64(v.Images)
	return v, nil
}

// UsualPenalty is the one to take where the images are too few to choose by.
func UsualPenalty() float64 { return penalties[usualPenalty] }
