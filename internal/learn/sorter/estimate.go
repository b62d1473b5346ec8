package sorter

import (
	"context"
	"math"
	"slices"

	"pupil/internal/learn/fewshot"
)

// Estimate is the share of a collection that a head on its features classifies correctly.
type Estimate struct {
	Accuracy float64 `json:"accuracy"`
	Labels   int     `json:"labels"` // that it was cross-validated on
}

const (
	folds       = 4
	leastLabels = 8
	probes      = 500 // unlabelled images that stand for all
)

// held is a labelled image with the logits of a head that has not seen it.
type held struct {
	label  int
	logits []float32
}

// Estimate returns nil while there are too few labels.
//
// People do not label at random: they take the typical images, or the doubtful ones. Cross-validation on those alone would be far off. So it only
// calibrates the head's probabilities, and an unlabelled image counts as right with the calibrated probability of the head's answer.
func (s Set) Estimate(ctx context.Context) (*Estimate, error) {
	if s, _ = s.labelled(); s.Classes < 2 || s.Classes > MaxClasses {
		return nil, nil
	}
	unlabelled := slices.DeleteFunc(upTo(len(s.Labels)), func(i int) bool { return s.Labels[i] >= 0 })
	var tried []held
	var probed [][]float32
	for fold := range folds {
		in, out := s.split(fold)
		head, err := fewshot.Fit(ctx, s.problem(in))
		if err != nil {
			return nil, err
		}
		for at, logits := range s.logits(head, out) {
			tried = append(tried, held{s.Labels[out[at]], logits})
		}
		probed = append(probed, s.logits(head, spread(unlabelled, probes))...)
	}
	if len(tried) < leastLabels {
		return nil, nil
	}
	var right, expected float64
	for _, h := range tried {
		if argmax(h.logits) == h.label {
			right += 1 / float64(len(tried))
		}
	}
	factor := calibrate(tried)
	for _, logits := range probed {
		expected += slices.Max(softmax(logits, factor)) / float64(len(probed))
	}
	open := float64(len(unlabelled)) / float64(len(s.Labels))
	return &Estimate{open*expected + (1-open)*right, len(tried)}, nil
}

// split deals a sample of each class's labels out to the folds. A class's only label is never held out.
func (s Set) split(fold int) (in, out []int) {
	for class, members := range s.byClass() {
		for at, i := range spread(members, max(folds, s.sampleSize()/s.Classes/2)) {
			if len(members) > 1 && (at+class)%folds == fold {
				out = append(out, i)
			} else {
				in = append(in, i)
			}
		}
	}
	return in, out
}

// calibrate finds the inverse temperature at which the head is as sure as it is right (Guo et al. 2017). One more mistake is assumed, as by Laplace's
// rule: a few answers that are all right prove little.
func calibrate(tried []held) float64 {
	right := 0.0
	for _, h := range tried {
		if argmax(h.logits) == h.label {
			right++
		}
	}
	target := right * (1 - 1/float64(len(tried)+2))
	low, high := 0.05, 20.0
	for range 12 {
		middle, confidence := math.Sqrt(low*high), 0.0
		for _, h := range tried {
			confidence += slices.Max(softmax(h.logits, middle))
		}
		if confidence < target {
			low = middle
		} else {
			high = middle
		}
	}
	return math.Sqrt(low * high)
}
