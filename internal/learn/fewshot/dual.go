package fewshot

import (
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// solver is ridge regression on some centred rows. Predictions and targets are [rows, columns], and weights [columns, width].
type solver interface {
	leaveOneOut(predictions, targets []float32, columns int)
	weights(targets []float32, columns int) []float32
}

// newSolver factorises the smaller of XᵀX and XXᵀ.
func newSolver(x []float32, width int, lambda float64, ws *kernel.Workspace) solver {
	n := len(x) / width
	if n >= width {
		return newRidge(x, width, lambda, ws)
	}
	d := &dual{x: x, rows: n, width: width, lambda: lambda, inverse: make([]float32, n*n), ws: ws}
	kernel.Gemm(false, true, n, n, width, x, width, x, width, false, d.inverse, n, ws)
	root := Whitening(d.inverse, n, lambda)
	kernel.Gemm(false, true, n, n, n, root, n, root, n, false, d.inverse, n, ws)
	return d
}

// dual computes what ridge does, for fewer rows than features. With G = (XXᵀ + λI)⁻¹, the weights are Xᵀ G Z, and H = I - λG + 1/n.
type dual struct {
	x           []float32
	rows, width int
	lambda      float64
	inverse     []float32 // G
	ws          *kernel.Workspace
}

// coefficients returns G Z for the centred targets.
func (d *dual) coefficients(targets []float32, columns int) []float32 {
	centred, mean := slices.Clone(targets), vector.Flat(targets, columns).Mean()
	for i := range centred {
		centred[i] -= mean[i%columns]
	}
	a := make([]float32, len(targets))
	kernel.Gemm(false, false, d.rows, columns, d.rows, d.inverse, d.rows, centred, columns, false, a, columns, d.ws)
	return a
}

func (d *dual) leaveOneOut(predictions, targets []float32, columns int) {
	for at, a := range d.coefficients(targets, columns) {
		const least = 0.001 // a single row has a leverage of 1
		i := at / columns
		free := max(least, float64(d.lambda*float64(d.inverse[i*d.rows+i]))-1/float64(d.rows))
		predictions[at] = targets[at] - float32(d.lambda*float64(a)/free)
	}
}

func (d *dual) weights(targets []float32, columns int) []float32 {
	weights := make([]float32, columns*d.width)
	kernel.Gemm(true, false, columns, d.width, d.rows, d.coefficients(targets, columns), columns, d.x, d.width, false, weights, d.width, d.ws)
	return weights
}
