// Package polar orthogonalises matrices: it brings their singular values near 1, and leaves their singular vectors as they are.
//
// Five steps x = (a + b x x' + c (x x')^2) x do that (Jordan et al., "Muon: An optimizer for hidden layers in neural networks", 2024). Each step's
// multiplier is a polynomial of the first x x', so the multipliers are combined into one small square, the factor. Finding the factor is most of the work,
// and one machine can do that for others.
package polar

import (
	"slices"

	"pupil/internal/kernel"
)

const steps = 5

// Matrix is a matrix whose rows follow each other. Its Frobenius norm must be at most 1.
type Matrix struct {
	Values  []float32
	Columns int
}

func (m Matrix) rows() int { return len(m.Values) / m.Columns }

// Side is that of the matrix's factor.
func (m Matrix) Side() int { return min(m.rows(), m.Columns) }

// Work is the number of multiplications in Workspace.Factor.
func (m Matrix) Work() int {
	const squares = 4*steps - 3
	n := m.Side()
	return n*len(m.Values) + squares*n*n*n
}

// Workspace is the memory for one goroutine. The zero value is ready.
type Workspace struct {
	gram, step, other, product []float32
	ws                         kernel.Workspace
}

// Factor writes the square by which Apply orthogonalises a matrix.
func (w *Workspace) Factor(m Matrix, factor []float32) {
	const a, b, c = 3.4445, -4.7750, 2.0315
	n, wide := m.Side(), m.rows() <= m.Columns
	gram, step, other := resized(&w.gram, n*n), resized(&w.step, n*n), resized(&w.other, n*n)
	multiply := func(left, right, out []float32) {
		kernel.Gemm(false, false, n, n, n, left, n, right, n, false, out, n, &w.ws)
	}
	kernel.Gemm(!wide, wide, n, n, len(m.Values)/n, m.Values, m.Columns, m.Values, m.Columns, false, gram, n, &w.ws)
	for k := range steps {
		multiply(gram, gram, step)
		for i, g := range gram {
			step[i] = float32(b*g) + float32(c*step[i])
		}
		for i := 0; i < n*n; i += n + 1 {
			step[i] += a
		}
		if k == 0 {
			copy(factor, step)
		} else {
			multiply(step, factor, other)
			copy(factor, other)
		}
		if k < steps-1 {
			multiply(step, gram, other)
			multiply(other, step, gram)
		}
	}
}

// Apply multiplies a matrix by its factor, in place. Its singular values are then between 0.7 and 1.2, except for those that were next to 0.
func (w *Workspace) Apply(m Matrix, factor []float32) {
	rows, columns, n := m.rows(), m.Columns, m.Side()
	product := resized(&w.product, len(m.Values))
	if rows <= columns {
		kernel.Gemm(false, false, rows, columns, n, factor, n, m.Values, columns, false, product, columns, &w.ws)
	} else {
		kernel.Gemm(false, false, rows, columns, n, m.Values, columns, factor, n, false, product, columns, &w.ws)
	}
	copy(m.Values, product)
}

// resized gives memory a length, and returns it.
func resized(memory *[]float32, n int) []float32 {
	*memory = slices.Grow((*memory)[:0], n)[:n]
	return *memory
}
