package cascade

import (
	"cmp"
	"math"
	"slices"
)

// Trial is how both networks do on an image that neither has learned.
type Trial struct {
	Gap              float64
	Student, Teacher float64 // the probability that its answer is right: 0 or 1 if the image has a label
	Weight           float64 // in the score, with a mean of 1 over all trials; 0: 1
}

func (t Trial) weight() float64 { return cmp.Or(t.Weight, 1) }

// Curve says how much accuracy the teacher adds at each threshold.
type Curve struct {
	Gaps      Gaps
	gains     []float64 // [k]: if the teacher takes the k images with the smallest gaps
	counted   []float64 // The trials themselves show these gains, without smoothing.
	variances []float64 // of the gains, from one sample of images to another
}

// NewCurve fits a curve to some trials, of which there must be at least one. With a few hundred images, the raw counts would let a single image move the
// threshold far. So the chances that the teacher corrects an answer, and that it spoils one, are each smoothed by a logistic function of the gap.
func NewCurve(trials []Trial) Curve {
	trials = slices.SortedFunc(slices.Values(trials), func(a, b Trial) int { return cmp.Compare(a.Gap, b.Gap) })
	c, n := Curve{gains: []float64{0}, counted: []float64{0}, variances: []float64{0}}, float64(len(trials))
	var corrected, spoiled, weights []float64
	for _, t := range trials {
		weights = append(weights, t.weight())
		c.Gaps, corrected, spoiled = append(c.Gaps, t.Gap), append(corrected, max(0, t.Teacher-t.Student)), append(spoiled, max(0, t.Student-t.Teacher))
	}
	corrected, spoiled = smooth(c.Gaps, corrected, weights), smooth(c.Gaps, spoiled, weights)
	for i, w := range weights {
		c.gains = append(c.gains, c.gains[i]+w*(corrected[i]-spoiled[i])/n)
		c.counted = append(c.counted, c.counted[i]+w*(trials[i].Teacher-trials[i].Student)/n)
		c.variances = append(c.variances, c.variances[i]+w*w*(corrected[i]+spoiled[i])/(n*n))
	}
	return c
}

// Gain is the accuracy that the teacher adds at a threshold.
func (c Curve) Gain(threshold float64) float64 {
	return c.gains[int(math.Round(c.Gaps.Share(threshold)*float64(len(c.Gaps))))]
}

// cheapest returns the lowest threshold that loses at most a Point against the best one. A standard error is added to that loss, since a hundred trials
// can miss most of the teacher's corrections.
func (c Curve) cheapest() float64 {
	best, k := slices.Index(c.gains, slices.Max(c.gains)), 0
	for c.gains[best]-c.gains[k]+math.Sqrt(c.variances[best]-c.variances[k]) > Point {
		k++
	}
	return c.Gaps.Threshold(float64(k) / float64(len(c.Gaps)))
}

// within returns the lowest threshold that gains nearly as much as any that a share of new images allows. It stays a standard error below that share,
// since the trials are only a sample.
func (c Curve) within(share float64) float64 {
	const negligible = 0.075 * Point
	n := float64(len(c.Gaps))
	share = min(max(share, 0), 1)
	allowed := c.gains[:1+int(n*max(0, share-math.Sqrt(share*(1-share)/n)))]
	enough := slices.Max(allowed) - negligible
	return c.Gaps.Threshold(float64(slices.IndexFunc(allowed, func(gain float64) bool { return gain >= enough })) / n)
}

// reaching returns the lowest threshold that adds some accuracy, if any does. Both the smoothed and the counted gain must show it, so that a few lucky
// images do not decide.
func (c Curve) reaching(gain float64) (threshold float64, found bool) {
	for k := range c.gains {
		if min(c.gains[k], c.counted[k]) >= gain {
			return c.Gaps.Threshold(float64(k) / float64(len(c.Gaps))), true
		}
	}
	return 0, false
}

// smooth returns the values of the logistic function of x that fits some weighted probabilities best, by Newton's method. A weak penalty keeps the function finite
// where x separates them.
func smooth(x, y, weights []float64) []float64 {
	const rounds, penalty = 50, 0.01
	scale := cmp.Or(slices.Max(x), 1) / 10
	fitted := make([]float64, len(x))
	var bias, slope float64
	for range rounds {
		g0, g1, h00, h01, h11 := penalty*bias, penalty*slope, penalty, 0.0, penalty
		for i := range x {
			u := x[i] / scale
			p := 1 / (1 + math.Exp(-bias-slope*u))
			w, excess := weights[i]*p*(1-p), weights[i]*(p-y[i])
			fitted[i], g0, g1, h00, h01, h11 = p, g0+excess, g1+excess*u, h00+w, h01+w*u, h11+w*u*u
		}
		det := h00*h11 - h01*h01
		byBias, bySlope := (h11*g0-h01*g1)/det, (h00*g1-h01*g0)/det
		length := max(1, math.Hypot(byBias, bySlope)) // longer steps can overshoot
		bias, slope = bias-byBias/length, slope-bySlope/length
	}
	return fitted
}
