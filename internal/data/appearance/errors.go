package appearance

import (
	"cmp"
	"context"
	"math"
	"slices"

	"gonum.org/v1/gonum/mat"

	"pupil/internal/kernel/vector"
)

// This file holds the two classifiers of Confusions. Neither judges an image by what it has learned from that image.

// pairErrors returns, for each a < b, the least error that any descriptor gives between groups a and b of images, by their nearest means.
func (v *viewer) pairErrors(ctx context.Context, groups [][]int, change int) ([][]float64, error) {
	images := slices.Concat(groups...)
	if err := v.compute(ctx, images, change, false); err != nil {
		return nil, err
	}
	errors := make([][]float64, len(groups))
	for a := range errors {
		errors[a] = slices.Repeat([]float64{0.5}, len(groups))
	}
	for kind := range descriptors {
		rows := v.rows(images, viewsOf{change, kind})
		wrong := nearestMeans(standardiser(rows)(rows), groups)
		for a := range groups {
			for b := range groups {
				errors[a][b] = min(errors[a][b], (wrong[a][b]+wrong[b][a])/2)
			}
		}
	}
	return errors, nil
}

// nearestMeans returns the share of each group's rows that are nearer to the mean of each other group than to that of their own. The rows are those of
// the groups' images in order, and all images have equally many.
func nearestMeans(rows [][]float32, groups [][]int) (wrong [][]float64) {
	views := len(rows) / len(slices.Concat(groups...))
	var byGroup [][][]float32
	var means [][]float32
	var squares []float32
	for _, images := range groups {
		own := rows[:views*len(images)]
		m := vector.List(own).Mean()
		rows, byGroup, means, squares = rows[len(own):], append(byGroup, own), append(means, m), append(squares, vector.Dot32(m, m))
	}
	for a, own := range byGroup {
		shares, n := make([]float64, len(groups)), float32(len(groups[a]))
		for image := range slices.Chunk(own, views) {
			others := vector.List(image).Mean()
			for i, m := range means[a] {
				others[i] = (n*m - others[i]) / (n - 1)
			}
			for _, row := range image {
				home := vector.Dot32(others, others) - 2*vector.Dot32(row, others)
				for b, m := range means {
					if squares[b]-2*vector.Dot32(row, m) <= home {
						shares[b] += 1 / float64(len(own))
					}
				}
			}
		}
		wrong = append(wrong, shares)
	}
	return wrong
}

// imageErrors returns the share of each image's views that a kind of features puts into the wrong class, for the plain views and for those of a change.
// The first half of the images is of one class, and the second of another.
func (v *viewer) imageErrors(ctx context.Context, images []int, change, kind int) (plain, changed []float64, err error) {
	if err := cmp.Or(v.compute(ctx, images, noChange, kind == ofNetwork), v.compute(ctx, images, change, kind == ofNetwork)); err != nil {
		return nil, nil, err
	}
	rows := v.rows(images, viewsOf{noChange, kind})
	standardise := standardiser(rows)
	r := newRidge(standardise(rows))
	return r.errors(r.rows), r.errors(standardise(v.rows(images, viewsOf{change, kind}))), nil
}

// ridge is a ridge regression that gives the first half of its rows +1, and the second -1.
//
// With G = (X Xᵀ + 1 + λI)⁻¹, its value at x is (X x + 1) · α for α = G y. Leaving out row i turns α into α - Gᵢ αᵢ / Gᵢᵢ, so n fits cost one inverse.
type ridge struct {
	rows    [][]float32
	inverse mat.SymDense // G; empty if the rows are not finite
	alpha   mat.VecDense
}

func (r *ridge) target(row int) float64 { return float64(1 - 2*(2*row/len(r.rows))) }

func newRidge(rows [][]float32) *ridge {
	const lambda = 0.1 // the rows have a mean length of 1
	r, n := &ridge{rows: rows}, len(rows)
	gram, y := mat.NewSymDense(n, nil), mat.NewVecDense(n, nil)
	for i, row := range rows {
		for j := range i {
			gram.SetSym(i, j, float64(vector.Dot32(row, rows[j]))+1)
		}
		gram.SetSym(i, i, float64(vector.Dot32(row, row))+1+lambda)
		y.SetVec(i, r.target(i))
	}
	var factor mat.Cholesky
	if factor.Factorize(gram) && factor.InverseTo(&r.inverse) == nil {
		r.alpha.MulVec(&r.inverse, y)
	}
	return r
}

// errors takes equally many views for each row, and returns the share of them that a fit without that row gets wrong.
func (r *ridge) errors(views [][]float32) []float64 {
	if r.alpha.IsEmpty() {
		return slices.Repeat([]float64{0.5}, len(r.rows))
	}
	wrong, each := make([]float64, len(r.rows)), len(views)/len(r.rows)
	for n, view := range views {
		i, value := n/each, 0.0
		for j, row := range r.rows {
			value += (float64(vector.Dot32(row, view)) + 1) * (r.alpha.AtVec(j) - r.inverse.At(i, j)*r.alpha.AtVec(i)/r.inverse.At(i, i))
		}
		if value*r.target(i) <= 0 {
			wrong[i] += 1 / float64(each)
		}
	}
	return wrong
}

// standardiser returns a function that centres and scales copies of rows, so that the given ones have a mean squared length of 1. Their columns get
// about the same variance, but those that hardly vary are not blown up.
func standardiser(rows [][]float32) func([][]float32) [][]float32 {
	const floor = 0.1 // of the mean variance
	centre := vector.List(rows).Mean()
	variances := make([]float64, len(centre))
	for _, row := range rows {
		for i, x := range row {
			variances[i] += float64((x-centre[i])*(x-centre[i])) / float64(len(rows))
		}
	}
	added, total := floor*mean(variances)+1e-12, 1e-12
	for _, variance := range variances {
		total += variance / (variance + added)
	}
	scales := make([]float32, len(centre))
	for i, variance := range variances {
		scales[i] = float32(1 / math.Sqrt((variance+added)*total))
	}
	return func(rows [][]float32) [][]float32 {
		out := make([][]float32, len(rows))
		for n, row := range rows {
			out[n] = make([]float32, len(row))
			for i, x := range row {
				out[n][i] = (x - centre[i]) * scales[i]
			}
		}
		return out
	}
}
