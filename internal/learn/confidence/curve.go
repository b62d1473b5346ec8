package confidence

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/base/subset"
)

// Curve has the scores that held-out images got for one answer. The answer is given from some score on, and the curve says what each such
// threshold finds and what it costs. Scores are logits in ascending order.
type Curve struct {
	Name     string    `json:"name"`
	Positive []float32 `json:"positive,omitempty"` // of the examples that call for the answer
	Missed   int       `json:"missed,omitempty"`   // further such examples, which no threshold finds
	Negative []float32 `json:"negative,omitempty"` // of the others, or of an even sample of them
	Effect   float64   `json:"effect,omitempty"`   // of the positive examples' groups, as in Groups

	// PerImage is the number of all false boxes in an image. It is nil if the negative examples are whole images.
	PerImage *float64 `json:"per_image,omitempty"`
}

// Example is one that calls for an answer. Its Score is a logit, or -Inf if no threshold finds it.
type Example struct {
	Score float64
	Group string // as in Groups.Add
}

// NewCurve sorts the scores of an answer.
func NewCurve(name string, positive []Example, negative []float64) Curve {
	c, groups := Curve{Name: name}, Groups{}
	positive = slices.SortedStableFunc(slices.Values(positive), func(a, b Example) int { return cmp.Compare(a.Score, b.Score) })
	for rank, e := range positive {
		// A threshold depends on the hard examples, so what counts is whether those come in groups.
		if rank < (len(positive)+4)/5 {
			groups.Add(e.Group, 1)
		} else {
			groups.Add(e.Group, 0)
		}
		if math.IsInf(e.Score, -1) {
			c.Missed++
		} else {
			c.Positive = append(c.Positive, rounded(e.Score))
		}
	}
	for _, score := range slices.Sorted(slices.Values(negative)) {
		c.Negative = append(c.Negative, rounded(score))
	}
	if groups.Count() > 0 {
		c.Effect = math.Round(100*groups.Effect()) / 100
	}
	return c
}

// resolution is that of stored scores. It is far above the difference between two runtimes' logits.
const resolution = 0.001

func rounded(score float64) float32 {
	return float32(math.Round(min(max(score, -farthest), farthest)/resolution) * resolution)
}

// mostScores bounds the negative scores or the logits of a record, which every program that opens the model reads.
const mostScores = 40_000

// Thinned returns curves that are small enough to store.
func Thinned(curves []Curve) []Curve {
	const mostPositive, fewestNegative = 5000, 100
	curves = slices.Clone(curves)
	for k := range curves {
		c := &curves[k]
		if kept := float64(mostPositive) / float64(c.Examples()); kept < 1 {
			c.Positive, c.Missed = subset.Spread(c.Positive, int(kept*float64(len(c.Positive)))), int(math.Ceil(kept*float64(c.Missed)))
		}
		if c.Negative = subset.Spread(c.Negative, max(fewestNegative, mostScores/len(curves))); c.Examples() < fewest {
			c.Negative = nil
		}
	}
	return curves
}

// Examples counts those that call for the answer.
func (c Curve) Examples() int { return len(c.Positive) + c.Missed }

// below counts the scores that a threshold leaves out.
func below(scores []float32, threshold float64) int {
	n, _ := slices.BinarySearch(scores, float32(threshold))
	return n
}

// Recall is the share of the positive examples that a threshold finds.
func (c Curve) Recall(threshold float64) float64 {
	return float64(len(c.Positive)-below(c.Positive, threshold)) / float64(max(1, c.Examples()))
}

// FalseAlarms is the share of the other images that reach a threshold, or the number of false boxes in an image that do.
func (c Curve) FalseAlarms(threshold float64) float64 {
	share := float64(len(c.Negative)-below(c.Negative, threshold)) / float64(max(1, len(c.Negative)))
	if c.PerImage != nil {
		return share * *c.PerImage
	}
	return share
}

// ROC returns the corners of the receiver operating characteristic, as false alarms and recall, from the highest threshold to the lowest.
func (c Curve) ROC() [][2]float64 {
	const most = 200
	corners := [][2]float64{{0, 0}}
	for _, score := range slices.Backward(subset.Spread(c.Positive, most)) {
		alarms := c.FalseAlarms(float64(score))
		corners = append(corners, [2]float64{alarms, corners[len(corners)-1][1]}, [2]float64{alarms, c.Recall(float64(score))})
	}
	return append(corners, [2]float64{c.FalseAlarms(math.Inf(-1)), c.Recall(math.Inf(-1))})
}

// AUC is the area under the ROC curve: the chance that a positive example scores higher than a negative one. Both must have scores, in any order.
func AUC(positive, negative []float32) float64 {
	sorted, halves := slices.Sorted(slices.Values(negative)), 0
	for _, score := range positive {
		lower, _ := slices.BinarySearch(sorted, score)
		notHigher, _ := slices.BinarySearch(sorted, math.Nextafter32(score, math.MaxFloat32))
		halves += lower + notHigher
	}
	return float64(halves) / 2 / float64(len(positive)) / float64(len(negative))
}

// Sigmoid turns a logit into a probability.
func Sigmoid(z float64) float64 { return 1 / (1 + elementary.Exp(-max(z, -700))) }

// Faintest is the least probability that Logit tells from 0.
const Faintest = 1e-6

// Logit is the inverse of Sigmoid, within ±14.
func Logit(p float64) float64 { return elementary.Log(max(p, Faintest) / max(1-p, Faintest)) }
