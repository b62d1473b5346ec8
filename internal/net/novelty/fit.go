package novelty

import (
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// How many images Fit needs, and how many it uses.
const (
	LeastImages = 20
	MostImages  = 2000
	FewestNew   = 5 // that count as Evidence
)

const (
	passing     = 0.95 // share of in-distribution images that score at most 1
	manyHeldOut = 100  // held-out images that make cross-validation unnecessary
	mostRank    = 128
	enough      = 0.99 // share of the features' energy at which the subspace stops growing
	rounding    = 1e-4 // share of that energy below which a residual may be a runtime's rounding
	iterations  = 4
)

// Evidence is what says how new images score. All of it is features [images, width], and any may be missing.
//
// Cross-validation on the known images cannot say that for a network that was trained on them. One that has learned a few by heart gives each features of
// its own, so that they score up to 70% higher than new images, and higher than most strange ones.
type Evidence struct {
	HeldOut  []float32 // of new images of the known kind
	Unsorted []float32 // of new images, most of which are of that kind
	Initial  []float32 // of the known images, from the pretrained network that the training started from

	Sites [][]float32 // of new images from each of the other places that some known ones are from
}

// Fit is [FitWith] for held-out images alone.
func Fit(known, heldOut []float32, width int) *Detector {
	return FitWith(known, width, Evidence{HeldOut: heldOut})
}

// FitWith finds the subspace of the known features [images, width], and sets the limit from held-out images of the same kind. With few of these,
// cross-validation on the known ones gives a lower bound for the limit, which the evidence corrects. It returns nil if the images are too few or all
// the same.
func FitWith(known []float32, width int, e Evidence) *Detector {
	n := len(known) / width
	if n < LeastImages {
		return nil
	}
	rows := shuffled(known, width)
	d := subspace(rows, width)
	if d == nil {
		return nil
	}
	scores, own := d.Scores(e.HeldOut), outOfFold(rows, width)
	limit := rounding * math.Sqrt(math.Sqrt(squares(known)/float64(n)))
	for _, held := range append([][]float32{e.HeldOut}, e.Sites...) {
		if len(held) >= LeastImages*width {
			limit = max(limit, quantile(d.Scores(held)))
		}
	}
	if d.typical = vector.Median(own); len(scores) < manyHeldOut {
		estimate := quantile(own) * d.correction(e)
		if unsorted := d.Scores(e.Unsorted); len(unsorted) >= LeastImages { // strange ones among them can only raise their quantile
			estimate = min(estimate, quantile(unsorted))
		}
		limit = max(limit, estimate)
	}
	d.Limit = limit
	if d.check() != nil {
		return nil
	}
	return d
}

// correction is the factor between the limit of cross-validation and that of new images. The medians of the scores differ by more than their upper
// tails do, hence the powers; docs/unknown.md has the trials. The detector's limit must still be 1.
func (d *Detector) correction(e Evidence) float64 {
	const lowest = 0.7
	fresh := d.Scores(slices.Concat(e.HeldOut, e.Unsorted))
	switch {
	case d.typical == 0:
	case len(fresh) >= FewestNew:
		return min(1, max(lowest, math.Pow(vector.Median(fresh)/d.typical, 0.75)))
	case len(e.Initial) >= LeastImages*d.Width:
		return min(1, max(lowest, math.Sqrt(vector.Median(outOfFold(shuffled(e.Initial, d.Width), d.Width))/d.typical)))
	}
	return 1
}

// Inherit takes over the limit of a detector that was just fitted to the same network, a few steps of training earlier and with held-out images. The
// limit rises as much as the known images' scores have.
func (d *Detector) Inherit(earlier *Detector) {
	if d.Limit = earlier.Limit; earlier.typical > 0 {
		d.Limit *= max(1, d.typical/earlier.typical)
	}
}

// shuffled returns up to MostImages rows, in an order in which no fold coincides with a class.
func shuffled(features []float32, width int) (rows [][]float32) {
	n := len(features) / width
	for _, i := range random.New(random.PurposeNovelty).Perm(n)[:min(n, MostImages)] {
		rows = append(rows, features[i*width:][:width])
	}
	return rows
}

// quantile returns the score that new images stay within with the probability passing. It returns 0 without scores.
func quantile(scores []float64) float64 {
	if len(scores) == 0 {
		return 0
	}
	slices.Sort(scores)
	return scores[min(int(math.Round(passing*float64(len(scores)+1))), len(scores))-1]
}

// outOfFold scores each row by a subspace that was found without it.
func outOfFold(rows [][]float32, width int) (scores []float64) {
	folds := 10
	if len(rows) > 500 {
		folds = 4 // with this many rows, more folds change little
	}
	assigned := make([]int, len(rows))
	for i := range assigned {
		assigned[i] = i % folds
	}
	for train, held := range subset.Folds(assigned) {
		if d := subspace(subset.Pick(rows, train), width); d != nil {
			scores = append(scores, d.Scores(slices.Concat(subset.Pick(rows, held)...))...)
		}
	}
	return scores
}

// subspace finds the principal directions of the normalised rows by orthogonal iteration. It returns a detector with the limit 1, or nil if the rows span fewer
// than two directions.
func subspace(rows [][]float32, width int) *Detector {
	n := len(rows)
	unit := make([]float32, 0, n*width)
	for _, row := range rows {
		length := math.Sqrt(squares(row) + Epsilon)
		for _, v := range row {
			unit = append(unit, float32(float64(v)/length))
		}
	}
	basis := slices.Clone(unit[:min(mostRank, n/2, width/2)*width]) // [rank, width]
	projected := make([]float32, len(basis)/width*n)                // [rank, n]
	var ws kernel.Workspace
	for i := 0; ; i++ {
		basis = vector.Orthonormal(basis, width)
		rank := len(basis) / width
		if rank < 2 {
			return nil
		}
		kernel.Gemm(false, true, rank, n, width, basis, width, unit, width, false, projected, n, &ws)
		if i == iterations {
			break
		}
		kernel.Gemm(false, false, rank, width, n, projected, n, unit, width, false, basis, width, &ws)
	}
	rank := 0
	for kept := 0.0; rank < len(basis)/width && kept < enough*float64(n); rank++ {
		kept += squares(projected[rank*n:][:n])
	}
	return &Detector{Width: width, Basis: transpose(basis[:rank*width], width), Limit: 1}
}

// Shifted adapts the detector to a quantised network, whose noise adds to the residuals. Given the same images' features with and without that noise, it raises
// the limit by the mean rise of the scores near it.
func (d *Detector) Shifted(exact, noisy []float32) *Detector {
	before, after := d.Scores(exact), d.Scores(noisy)
	if len(before) == 0 {
		return d
	}
	slices.Sort(before)
	slices.Sort(after)
	passed, _ := slices.BinarySearch(before, 1)
	reach := 1 + len(before)/25
	first, last, rise := max(0, passed-reach), min(len(before), passed+reach), 0.0
	for i := first; i < last; i++ {
		rise += (after[i] - before[i]) / float64(last-first)
	}
	return &Detector{Width: d.Width, Basis: d.Basis, Limit: d.Limit * (1 + max(0, rise))}
}
