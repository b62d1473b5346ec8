// Package novelty detects out-of-distribution images: those unlike a classifier's training images. It uses only their pooled features, and needs no
// labels or negative examples.
//
// The features of known images lie near a subspace of few dimensions. For features x and an orthonormal basis B of that subspace the score is
//
//	(|x|² - |x B|²) / |x|^1.5 / limit
//
// The numerator is the squared residual, as in ViM (Wang et al. 2022). Dividing by |x|² would leave the angle alone, which misses strange images with
// large features; not dividing misses those with small ones. The limit is chosen so that 95% of new images of the known kind score at most 1.
package novelty

import (
	"math"
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// Detector scores features. It is immutable once it is in use.
type Detector struct {
	Width int
	Basis []float32 // [Width, Rank]
	Limit float64

	typical float64 // median residual of the known images, by cross-validation; 0: the detector was not fitted here
}

// Exported models compute the score too: they multiply the residual by (|x|² + Epsilon)^Power.
const (
	Power   = -0.75
	Epsilon = 1e-12
)

// Rank is the dimension of the subspace.
func (d *Detector) Rank() int { return len(d.Basis) / d.Width }

// Directions returns the basis as [Rank, Width].
func (d *Detector) Directions() []float32 { return transpose(d.Basis, d.Rank()) }

// transpose transposes a row-major matrix.
func transpose(m []float32, columns int) []float32 {
	out, rows := make([]float32, len(m)), len(m)/columns
	for i, v := range m {
		out[i%columns*rows+i/columns] = v
	}
	return out
}

// Score is above 1 for an out-of-distribution image.
func (d *Detector) Score(features []float32) float64 {
	projected := make([]float32, d.Rank())
	kernel.CombineRows(projected, d.Basis, features)
	all := squares(features) + Epsilon
	length := math.Sqrt(all)
	return max(0, all-squares(projected)) / (length * math.Sqrt(length)) / d.Limit
}

// Scores returns the score of each row of features [images, Width].
func (d *Detector) Scores(features []float32) (scores []float64) {
	for row := range slices.Chunk(features, d.Width) {
		scores = append(scores, d.Score(row))
	}
	return scores
}

func squares(v []float32) float64 { return vector.Dot(v, v) }
