package model

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/schema"
)

// Threshold says from which probability on a classifier's first guess is believed: an image below it shows perhaps none of the classes. It
// serves classifiers without a Detector, which finds far more.
type Threshold struct {
	Probability float64 `json:"probability"`
	Refused     float64 `json:"refused"` // share of the held-out images, which do show one of the classes, that are below it
	Images      int     `json:"images"`  // held out
}

const (
	refused     = 0.05 // share of the images of known classes that a threshold may reject
	LeastImages = 20   // for choosing a threshold or a temperature
)

// thresholdOf chooses a threshold by the probabilities of the first guesses for held-out images, which it sorts. It returns nil if there are too few.
func thresholdOf(p []float64) *Threshold {
	n := len(p)
	if n < LeastImages {
		return nil
	}
	slices.Sort(p)
	t := &Threshold{Probability: p[int(refused*float64(n))], Images: n}
	below, _ := slices.BinarySearch(p, t.Probability)
	t.Refused = float64(below) / float64(n)
	return t
}

func (t *Threshold) check() error {
	if t != nil && !(t.Probability >= 0 && t.Probability <= 1) {
		return fmt.Errorf("the threshold is %v, which is not a probability", t.Probability)
	}
	return nil
}

// ThresholdFile has the threshold of a student's own classifier, in the students of releases up to 0.9.0. That of a head is in the head's file.
const ThresholdFile = "threshold.json"

// ownThreshold returns the threshold of the network's own classifier, or nil. It follows from the record of its confidence, if it has one.
func (m *Model) ownThreshold(ctx context.Context) (*Threshold, error) {
	r, err := m.OwnConfidence(ctx)
	if err != nil {
		return nil, err
	}
	if r.Calibrated() {
		return thresholdOf(slices.Concat(r.Right, r.Wrong)), nil
	}
	var t struct {
		Student string `json:"student"` // digest
		Threshold
	}
	err = m.readStored(ctx, ThresholdFile, 1<<16, "remove it, or "+evalAgain, func(data []byte) error {
		return cmp.Or(schema.One(data, &t), t.check())
	})
	if err != nil || t.Student == "" || t.Student != m.Digest {
		return nil, err
	}
	return &t.Threshold, nil
}
