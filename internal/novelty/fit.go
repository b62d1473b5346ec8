package novelty

import (
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/kernel"
)

// How many images Fit needs, and how many it uses.
const (
	LeastImages = 20
	MostImages  = 2000
)

const (
	passing     = 0.95 // share of in-distribution images that score at most 1
	manyHeldOut = 100  // held-out images that make cross-validation unnecessary
	mostRank    = 128
	enough      = 0.99 // share of the features' energy at which the subspace stops growing
	rounding    = 1e-4 // share of that energy below which a residual may be a runtime's rounding
	iterations  = 4
)

// Fit finds the subspace of the known features [images, width], and sets the limit from held-out images of the same kind. With few held-out images,
// cross-validation on the known ones gives a lower bound for the limit. Fit returns nil if the images are too few or all the same.
func Fit(known, heldOut []float32, width int) *Detector {
	n := len(known) / width
	if n < LeastImages {
		return nil
	}
	var rows [][]float32
	for _, i := range random.New(random.PurposeNovelty).Perm(n)[:min(n, MostImages)] { // shuffled, so that no fold coincides with a class
		rows = append(rows, known[i*width:][:width])
	}
	d := subspace(rows, width)
	if d == nil {
		return nil
	}
	scores, limit := d.Scores(heldOut), rounding*math.Sqrt(math.Sqrt(squares(known)/float64(n)))
	if len(scores) >= LeastImages {
		limit = max(limit, quantile(scores))
	}
	if len(scores) < manyHeldOut {
		limit = max(limit, quantile(outOfFold(rows, width)))
	}
	d.Limit = limit
	if d.check() != nil {
		return nil
	}
	return d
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
		basis = orthonormal(basis, width)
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

// orthonormal applies Gram-Schmidt to the rows, twice to make up for rounding. It drops rows that depend on earlier ones.
func orthonormal(rows []float32, width int) (basis []float32) {
	products, along := make([]float32, len(rows)/width), make([]float32, width)
	var ws kernel.Workspace
	for row := range slices.Chunk(rows, width) {
		before, n := squares(row), len(basis)/width
		for pass := 0; pass < 2 && n > 0; pass++ {
			kernel.Gemm(false, false, n, 1, width, basis, width, row, 1, false, products, 1, &ws)
			kernel.CombineRows(along, basis, products[:n])
			for i, v := range along {
				row[i] -= v
			}
		}
		if after := squares(row); after > 1e-10*before {
			length := math.Sqrt(after)
			for _, v := range row {
				basis = append(basis, float32(float64(v)/length))
			}
		}
	}
	return basis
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
