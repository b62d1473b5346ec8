// Package confidence calibrates a classifier's probabilities, and finds the thresholds at which its answers reach a precision or a recall.
package confidence

import (
	"iter"
	"slices"
)

// Record is what labelled images, which a classifier has not learned from, say about its confidence.
type Record struct {
	Temperature float64 `json:"temperature,omitempty"` // divides the logits; 0: they stay

	// The confidences of the right and the wrong answers, at that temperature. There are none if it is only an estimate.
	Right  []float64 `json:"right,omitempty"`
	Wrong  []float64 `json:"wrong,omitempty"`
	Effect float64   `json:"effect,omitempty"` // of their groups, as in Groups; 0: they are independent
	Int8   bool      `json:"int8,omitempty"`   // The network has given them with --int8.

	// Of a classifier for classes:
	Evidence bool      `json:"evidence,omitempty"` // its logits hold only the evidence, as if all classes were equally frequent
	Bias     []float64 `json:"bias,omitempty"`     // is added to them before the temperature
	Priors   []Prior   `json:"priors,omitempty"`   // that a user can choose
	Rows     []Row     `json:"rows,omitempty"`     // of the same images as the answers

	Curves    []Curve `json:"curves,omitempty"`     // in place of rows, one for each tag or kind of box
	MinRecall Recalls `json:"min_recall,omitempty"` // that the classifier has by default
}

// Add records an answer.
func (r *Record) Add(confidence float64, right bool) {
	if right {
		r.Right = append(r.Right, confidence)
	} else {
		r.Wrong = append(r.Wrong, confidence)
	}
}

// Answers counts the answers of a record, which may be nil.
func (r *Record) Answers() int {
	if r == nil {
		return 0
	}
	return len(r.Right) + len(r.Wrong)
}

// Calibrated reports whether a record, which may be nil, is from a fit of the probabilities, and holds more than priors and recalls.
func (r *Record) Calibrated() bool {
	return r != nil && (r.Priors == nil && r.MinRecall == nil || r.Temperature != 0 || r.Answers() > 0)
}

// Cut is a least confidence, with the counts of the recorded answers that reach it.
type Cut struct {
	Confidence     float64
	Right, Answers int
}

// Precision is the share of new answers that can be expected to be right. It assumes one more mistake than was seen, which makes up for choosing
// the cut on the same answers. So 99% takes at least 99 of them.
func (c Cut) Precision() float64 { return float64(c.Right) / float64(c.Answers+1) }

// Interval is that of the share of right answers among those that reach a cut. It counts groups.
func (r *Record) Interval(c Cut) (low, high float64) {
	return Interval(float64(c.Right)/float64(c.Answers), Worth(c.Answers, r.Effect))
}

// cuts yields a cut at each right answer, the lowest first.
func (r *Record) cuts() iter.Seq[Cut] {
	right, wrong := slices.Sorted(slices.Values(r.Right)), slices.Sorted(slices.Values(r.Wrong))
	return func(yield func(Cut) bool) {
		for i, least := range right {
			below, _ := slices.BinarySearch(wrong, least)
			if (i == 0 || right[i-1] < least) && !yield(Cut{least, len(right) - i, r.Answers() - i - below}) {
				return
			}
		}
	}
}

// Reach returns the lowest cut with some precision. If there is none, it returns the most precise one and false.
func (r *Record) Reach(precision float64) (best Cut, ok bool) {
	for c := range r.cuts() {
		if c.Precision() >= precision {
			return c, true
		}
		if c.Precision() > best.Precision() {
			best = c
		}
	}
	return best, false
}

// CalibrationError is the expected calibration error: the mean gap between confidence and accuracy, in ten bins of equal width.
func (r *Record) CalibrationError() (mean float64) {
	var gaps [10]float64
	for right, all := range [][]float64{r.Wrong, r.Right} {
		for _, c := range all {
			gaps[min(9, int(10*c))] += c - float64(right)
		}
	}
	for _, gap := range gaps {
		mean += max(gap, -gap) / float64(max(1, r.Answers()))
	}
	return mean
}
