package frequency

import (
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/loss"
)

// Sample is a classifier's logits for images that it has not learned, and their classes. Those may be as skewed as the training images, or not.
type Sample struct {
	Logits [][]float64
	Labels []int
}

// Bias returns what to add to the logits of a student that was trained to keep the prior apart, given its classes' shares of the training images.
//
// Such a student still favours the frequent classes, because it learns the few images of a rare one by heart. What it keeps is a prior m + d a of package
// loss, where a holds the log frequencies. Only d is fitted, since a free m gains nothing (docs/results.md). Without any images, d has its usual value.
func (s Sample) Bias(shares []float64) []float64 {
	kept := loss.Prior{Groups: 1, Classes: len(shares), W: []float64{1}, M: make([]float64, len(shares)), A: Logs(shares)}
	scale, slope := s.fit(kept.A)
	kept.D = slices.Repeat([]float64{min(max(slope/scale, 0), mostKept)}, len(shares))
	bias := make([]float64, len(shares))
	kept.LogProbabilities(bias)
	for k, log := range bias {
		bias[k] = round(-log - elementary.Log(float64(len(bias))))
	}
	return bias
}

// Temperature returns the one at which softmax(logits / temperature + log prior) is calibrated, for logits that hold only the evidence. The sample must have an image.
func (s Sample) Temperature() float64 {
	scale, _ := s.fit(make([]float64, len(s.Logits[0])))
	return 1 / scale
}

// round keeps three decimals.
func round(v float64) float64 { return math.Round(1000*v) / 1000 }

// What is expected before any image is seen. On skewed subsets of the waste, the groceries and the cars, d was from 0.2 to 0.5.
const (
	usualKept   = 0.4 // d
	mostKept    = 2   // and its limit. A student that has learned its few defective parts by heart takes any new one for good
	slopeSpread = 0.4 // the deviation of scale x d
	scaleSpread = 1.0 // the deviation of the scale, from 1
)

// fit finds the most probable scale and slope of p(k) = softmax(scale x logits - slope x a + log f), where f counts the sample's own labels.
// The problem is convex, and Newton's method solves it.
func (s Sample) fit(a []float64) (scale, slope float64) {
	const rounds, longest, least = 30, 0.5, 0.05
	counts, p := count(s.Labels, len(a)), make([]float64, len(a))
	scale, slope = 1, usualKept
	for range rounds {
		const byScale, bySlope = 1 / (scaleSpread * scaleSpread), 1 / (slopeSpread * slopeSpread)
		excess := (slope - float64(usualKept*scale)) * bySlope
		g0, g1 := float64((scale-1)*byScale)-float64(usualKept*excess), excess
		h00, h01, h11 := byScale+usualKept*usualKept*bySlope, -usualKept*bySlope, bySlope
		for i, z := range s.Logits {
			posterior(p, z, a, counts, scale, slope)
			meanZ, meanA := 0.0, 0.0
			for k, share := range p {
				meanZ, meanA = meanZ+float64(share*z[k]), meanA+float64(share*a[k])
			}
			g0, g1 = g0+meanZ-z[s.Labels[i]], g1+a[s.Labels[i]]-meanA
			for k, share := range p {
				u, v := z[k]-meanZ, meanA-a[k]
				h00, h01, h11 = h00+float64(share*u*u), h01+float64(share*u*v), h11+float64(share*v*v)
			}
		}
		det := float64(h00*h11) - float64(h01*h01)
		d0, d1 := (float64(h11*g0)-float64(h01*g1))/det, (float64(h00*g1)-float64(h01*g0))/det
		length := max(math.Abs(d0), math.Abs(d1))
		if length < 1e-5 {
			break
		}
		shorter := max(1, length/longest) // longer steps can overshoot
		scale, slope = max(least, scale-d0/shorter), slope-d1/shorter
	}
	return scale, slope
}

// posterior writes the probabilities of that model for one image.
func posterior(p, logits, a, counts []float64, scale, slope float64) {
	top := math.Inf(-1)
	for k, z := range logits {
		if p[k] = float64(scale*z) - float64(slope*a[k]); counts[k] > 0 {
			top = max(top, p[k])
		}
	}
	for k, score := range p {
		p[k] = counts[k] * elementary.Exp(min(max(score-top, -700), 0))
	}
	Shares(p)
}
