package fewshot

import (
	"math"
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// ridge predicts each row's targets from those of all other rows, by ridge regression with an intercept.
//
// For n centred rows X, the fitted values of targets Z are H Z, where H = X (XᵀX + λI)⁻¹ Xᵀ + 1/n. Leaving row i out of the fit changes its value to
// ((H Z)ᵢ - Hᵢᵢ Zᵢ) / (1 - Hᵢᵢ), so n fits cost no more than one.
type ridge struct {
	rows, width int
	whitening   []float32 // L⁻ᵀ
	whitened    []float32 // W = X L⁻ᵀ, where L Lᵀ = XᵀX + λI, so that H = W Wᵀ + 1/n
	leverage    []float64 // the diagonal of H
	ws          *kernel.Workspace
}

func newRidge(x []float32, width int, lambda float64, ws *kernel.Workspace) *ridge {
	r := &ridge{rows: len(x) / width, width: width, whitened: make([]float32, len(x)), ws: ws}
	gram := make([]float32, width*width)
	kernel.Gemm(true, false, width, width, r.rows, x, width, x, width, false, gram, width, ws)
	r.whitening = Whitening(gram, width, lambda)
	kernel.Gemm(false, false, r.rows, width, width, x, width, r.whitening, width, false, r.whitened, width, ws)
	for row := range slices.Chunk(r.whitened, width) {
		const most = 0.999 // a single row has a leverage of 1
		r.leverage = append(r.leverage, min(most, vector.Dot(row, row)+1/float64(r.rows)))
	}
	return r
}

// Whitening returns L⁻ᵀ for the Cholesky factor L of gram + λI. All are [n, n].
func Whitening(gram []float32, n int, lambda float64) []float32 {
	factor, inverse := make([]float32, n*n), make([]float32, n*n)
	for i := range n {
		row := factor[i*n:][:i+1]
		for j := range i {
			row[j] = float32((float64(gram[i*n+j]) - vector.Dot(row[:j], factor[j*n:][:j])) / float64(factor[j*n+j]))
		}
		pivot := math.Sqrt(lambda + max(0, float64(gram[i*n+i])-vector.Dot(row[:i], row[:i])))
		row[i], inverse[i*n+i] = float32(pivot), float32(1/pivot)
		for j := range i {
			inverse[j*n+i] = float32(-vector.Dot(row[j:i], inverse[j*n:][j:i]) / pivot)
		}
	}
	return inverse
}

// leaveOneOut writes each row's prediction from the other rows' targets. Both are [rows, columns].
func (r *ridge) leaveOneOut(predictions, targets []float32, columns int) {
	kernel.Gemm(false, true, r.rows, columns, r.width, r.whitened, r.width, r.project(targets, columns), r.width, false, predictions, columns, r.ws)
	mean := vector.Flat(targets, columns).Mean()
	for at, target := range targets {
		h := r.leverage[at/columns]
		predictions[at] = float32((float64(predictions[at]+mean[at%columns]) - float64(h*float64(target))) / (1 - h))
	}
}

// project returns Zᵀ W, the weights of the whitened features, [columns, width].
func (r *ridge) project(targets []float32, columns int) []float32 {
	weights := make([]float32, columns*r.width)
	kernel.Gemm(true, false, columns, r.width, r.rows, targets, columns, r.whitened, r.width, false, weights, r.width, r.ws)
	return weights
}

// weights returns those of the centred features, [columns, width].
func (r *ridge) weights(targets []float32, columns int) []float32 {
	weights := make([]float32, columns*r.width)
	kernel.Gemm(false, true, columns, r.width, r.width, r.project(targets, columns), r.width, r.whitening, r.width, false, weights, r.width, r.ws)
	return weights
}

// WeightedRidge fits targets [rows, columns] to rows x of some width, each of which counts by its weight. The penalty is relative to the mean variance of a
// feature, so it equals the weight of the rows that a prior is worth. It overwrites x.
func WeightedRidge(x []float32, width int, targets []float32, weights []float64, penalty float64) *Head {
	rows, ws := len(weights), new(kernel.Workspace)
	columns, total := len(targets)/rows, 0.0
	for _, w := range weights {
		total += w
	}
	centre := func(values []float32, width int) (mean []float32) { // and scale each row by the root of its weight
		sums := make([]float64, width)
		for i, w := range weights {
			for j, v := range values[i*width:][:width] {
				sums[j] += float64(w / total * float64(v))
			}
		}
		mean = vector.Convert[float32](sums)
		for i, w := range weights {
			root, row := float32(math.Sqrt(w)), values[i*width:][:width]
			for j := range row {
				row[j] = root * (row[j] - mean[j])
			}
		}
		return mean
	}
	targets = slices.Clone(targets)
	mean, h := centre(x, width), &Head{Weights: make([]float32, columns*width), Bias: centre(targets, columns)}

	gram, variance := make([]float32, width*width), 1e-12
	kernel.Gemm(true, false, width, width, rows, x, width, x, width, false, gram, width, ws)
	for j := range width {
		variance += float64(gram[j*width+j]) / total / float64(width)
	}
	root, whitened := Whitening(gram, width, penalty*variance), make([]float32, columns*width)
	kernel.Gemm(true, false, columns, width, rows, targets, columns, x, width, false, h.Weights, width, ws)
	kernel.Gemm(false, false, columns, width, width, h.Weights, width, root, width, false, whitened, width, ws)
	kernel.Gemm(false, true, columns, width, width, whitened, width, root, width, false, h.Weights, width, ws)
	for k := range h.Bias {
		h.Bias[k] -= float32(vector.Dot(h.Weights[k*width:][:width], mean))
	}
	return h
}
