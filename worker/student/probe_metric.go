package student

import (
	"math"
	"slices"
	"sync"

	"gonum.org/v1/gonum/blas/blas64"
	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"

	"pupil/internal/kernel"
)

// metric is a change of variables in which the probe's objective is nearly round where the fit begins. A network's
// features resemble each other so much that L-BFGS takes ten times as many iterations without it; what it converges to
// is the same.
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

// newMetric takes standardised features [n, width].
func newMetric(features []float32, n, width, classes int, penalty float64, threads int) metric {
	sums := make([]float32, width*width) // its lower triangle
	tiles := make(chan int)
	var wg sync.WaitGroup
	for range max(1, threads) {
		wg.Go(func() {
			var ws kernel.Workspace
			for first := range tiles {
				last := min(first+metricTile, width)
				kernel.Gemm(true, false, last-first, last, n, features[first:], width, features, width, false,
					sums[first*width:], width, &ws)
			}
		})
	}
	for first := 0; first < width; first += metricTile {
		tiles <- first
	}
	close(tiles)
	wg.Wait()
	a := mat.NewSymDense(width, nil)
	m := metric{classes: classes, width: width, threads: max(1, threads), intercept: math.Sqrt(float64(classes))}
	var c mat.Cholesky
	for ridge := max(penalty, leastRidge); ; ridge *= 10 {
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

// solve calls substitute for groups of classes, with their weights among the parameters x [classes * width weights, classes intercepts].
func (m metric) solve(x []float64, substitute func(weights [][]float64)) {
	weights := slices.Collect(slices.Chunk(x[:m.classes*m.width], m.width))
	var wg sync.WaitGroup
	for share := range slices.Chunk(weights, (m.classes+m.threads-1)/m.threads) {
		wg.Go(func() {
			for group := range slices.Chunk(share, solveClasses) {
				substitute(group)
			}
		})
	}
	wg.Wait()
}

// row is that of L, before its diagonal and on it.
func (m metric) row(i int) (before []float64, diagonal float64) {
	row := m.root.Data[i*m.root.Stride:]
	return row[:i], row[i]
}

// parameters are those that variables stand for: W = V L^-1.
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
	for i := m.classes * m.width; i < len(x); i++ {
		x[i] *= m.intercept
	}
	return x
}

// gradient turns the gradient by parameters into that by variables: dV = dW L^-T.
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
	for i := m.classes * m.width; i < len(to); i++ {
		to[i] *= m.intercept
	}
}
