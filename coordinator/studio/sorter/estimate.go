package sorter

import (
	"context"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/assisted"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
)

// Estimate is the share of a collection that a head on its features classifies correctly.
type Estimate struct {
	Accuracy float64 `json:"accuracy"`
	Labels   int     `json:"labels"` // number of labels in the cross-validation
}

const (
	folds       = 4
	leastLabels = 8
	probes      = 500 // size of the sample of unlabelled images
)

// Estimate returns nil while there are too few labels.
//
// People do not label at random: they take the typical images, or the doubtful ones. Cross-validation on those alone would be far off. So it only
// calibrates the head's probabilities, and an unlabelled image counts as right with the calibrated probability of the head's answer.
//
// An accepted guess says nothing about the head, and counts as no label. A corrected one is learned, but never held out.
func (s Set) Estimate(ctx context.Context) (*Estimate, error) {
	s, _ = s.labelled()
	for i, kind := range s.Assisted {
		if kind == assisted.Accepted {
			s.Labels[i] = -1
		}
	}
	if _, own := s.labelled(); len(own) < s.Classes || s.Classes < 2 || s.Classes > MaxClasses {
		return nil, nil
	}
	unlabelled := subset.Where(len(s.Labels), func(i int) bool { return s.Labels[i] < 0 })
	sample, assigned := s.assignFolds()
	var tried, probed [][]float32 // logits of held-out and of unlabelled images
	right := 0.0
	for train, held := range subset.Folds(assigned) {
		head, err := fewshot.Train(ctx, s.problem(subset.Pick(sample, train)))
		if err != nil {
			return nil, err
		}
		head.Logits(s.rows(sample).Pick(held), 1, func(at int, logits []float32) {
			tried = append(tried, slices.Clone(logits))
			if vector.Argmax(logits) == s.Labels[sample[held[at]]] {
				right++
			}
		})
		head.Logits(s.rows(subset.Spread(unlabelled, probes)), 1, func(_ int, logits []float32) { probed = append(probed, slices.Clone(logits)) })
	}
	if len(tried) < leastLabels {
		return nil, nil
	}
	accuracy := right / float64(len(tried))
	expected := meanConfidence(probed, calibrate(tried, accuracy))
	open := float64(len(unlabelled)) / float64(len(s.Labels))
	return &Estimate{open*expected + (1-open)*accuracy, len(tried)}, nil
}

// assignFolds samples the labelled images of each class and assigns them to the folds in turn. A class's only image is never held out.
func (s Set) assignFolds() (sample, assigned []int) {
	for class, members := range subset.ByClass(s.Labels, s.Classes) {
		for at, i := range subset.Spread(members, max(folds, s.sampleSize()/s.Classes/2)) {
			fold := (at + class) % folds
			if len(members) == 1 || s.Assisted != nil && s.Assisted[i] != assisted.Own {
				fold = subset.Never
			}
			sample, assigned = append(sample, i), append(assigned, fold)
		}
	}
	return sample, assigned
}

func meanConfidence(logits [][]float32, factor float64) (mean float64) {
	for _, row := range logits {
		mean += confidence(row, factor) / float64(len(logits))
	}
	return mean
}

// calibrate finds the inverse temperature at which the mean confidence equals the accuracy (Guo et al. 2017). Like Laplace's rule it assumes one extra
// mistake, because a few correct answers prove little.
func calibrate(logits [][]float32, accuracy float64) float64 {
	target := accuracy * (1 - 1/float64(len(logits)+2))
	low, high := 0.05, 20.0
	for range 12 {
		if middle := math.Sqrt(low * high); meanConfidence(logits, middle) < target {
			low = middle
		} else {
			high = middle
		}
	}
	return math.Sqrt(low * high)
}
