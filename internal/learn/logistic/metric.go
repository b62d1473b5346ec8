package logistic

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/blas/blas64"
	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"

	"pupil/internal/base/parallel"
	"pupil/internal/kernel"
)

// metric preconditions the objective by a change of variables. A network's features are so correlated that L-BFGS takes ten times as many iterations without
// it. The minimum is the same.
//
// With all parameters 0 the Hessian is (I - 1 1^T / K) / K (x) S for K classes and the features' correlations S. With
// the penalty A = S / K + ridge I = L L^T, and weights W = V L^-1 the Hessian by V is the identity, up to the
// projection.
type metric struct {
	classes, width int
	threads        int
	root           blas64.Triangular // L [width, width]
	intercept      float64           // intercepts are this times their variable
}

// leastRidge keeps A definite: S is summed in float32.
const leastRidge = 1e-6

// metricTile is how many features' correlations one thread computes at a time.
const metricTile = 64

func newMetric(p Problem) metric {
	n, width, classes := len(p.Labels), p.Width, p.Classes
	sums := make([]float32, width*width) // only the lower triangle is computed
	parallel.For((width+metricTile-1)/metricTile, p.Threads, func(tile int) {
		first, last := tile*metricTile, min((tile+1)*metricTile, width)
		kernel.Gemm(true, false, last-first, last, n, p.Features[first:], width, p.Features, width, false, sums[first*width:], width, new(kernel.Workspace))
	})
	a := mat.NewSymDense(width, nil)
	m := metric{classes: classes, width: width, threads: max(1, p.Threads), intercept: math.Sqrt(float64(classes))}
	var c mat.Cholesky
	for ridge := max(p.Penalty, leastRidge); ; ridge *= 10 {
		for i := range width {
			for j := range i {
				a.SetSym(i, j, float64(sums[i*width+j])/float64(n*classes))
			}
			a.SetSym(i, i, float64(sums[i*width+i])/float64(n*classes)+ridge)
		}
		if c.Factorize(a) || ridge > 1 { // with a ridge above its rounding it is definite
			break
		}
	}
	var root mat.TriDense
	c.LTo(&root)
	m.root = root.RawTriangular()
	return m
}

// solveClasses is how many classes share a pass over L, which is larger than a core's cache. BLAS's Trsm in gonum makes a pass for each.
const solveClasses = 16

// solve calls substitute for groups of the weight rows in x, and scales the intercepts.
func (m metric) solve(x []float64, substitute func(weights [][]float64)) {
	weights := slices.Collect(slices.Chunk(x[:m.classes*m.width], m.width))
	groups := slices.Collect(slices.Chunk(weights, min(solveClasses, (m.classes+m.threads-1)/m.threads)))
	parallel.For(len(groups), m.threads, func(i int) { substitute(groups[i]) })
	floats.Scale(m.intercept, x[m.classes*m.width:])
}

// row returns the entries of L's i-th row before the diagonal and on it.
func (m metric) row(i int) (before []float64, diagonal float64) {
	row := m.root.Data[i*m.root.Stride:]
	return row[:i], row[i]
}

// parameters converts variables to parameters: W = V L^-1.
func (m metric) parameters(variables []float64) []float64 {
	x := append([]float64(nil), variables...)
	m.solve(x, func(weights [][]float64) {
		for i := m.width - 1; i >= 0; i-- {
			before, diagonal := m.row(i)
			for _, w := range weights {
				w[i] /= diagonal
				floats.AddScaled(w[:i], -w[i], before)
			}
		}
	})
	return x
}

// gradient converts a gradient from parameters to variables: dV = dW L^-T.
func (m metric) gradient(to, byParameters []float64) {
	copy(to, byParameters)
	m.solve(to, func(weights [][]float64) {
		for i := range m.width {
			before, diagonal := m.row(i)
			for _, w := range weights {
				w[i] = (w[i] - floats.Dot(before, w[:i])) / diagonal
			}
		}
	})
}
