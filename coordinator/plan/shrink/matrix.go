package shrink

import (
	"math"
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/learn/fewshot"
)

// matrix is a view of row-major values.
type matrix struct {
	data               []float32
	rows, cols, stride int
	transposed         bool // only as a factor of a product
}

func newMatrix(rows, cols int) matrix { return asMatrix(make([]float32, rows*cols), cols) }

func asMatrix(data []float32, cols int) matrix {
	return matrix{data: data, rows: len(data) / cols, cols: cols, stride: cols}
}

func (m matrix) row(i int) []float32 { return m.data[i*m.stride:][:m.cols] }

func (m matrix) view(row, rows, col, cols int) matrix {
	return matrix{data: m.data[row*m.stride+col:], rows: rows, cols: cols, stride: m.stride}
}

func (m matrix) t() matrix { return matrix{m.data, m.cols, m.rows, m.stride, !m.transposed} }

func (m matrix) set(from matrix) matrix {
	kernel.CopyRows(m.rows, m.cols, from.data, from.stride, m.data, m.stride)
	return m
}

func (m matrix) clone() matrix { return newMatrix(m.rows, m.cols).set(m) }

// pick copies some rows and columns.
func (m matrix) pick(rows, cols []int) matrix {
	out := newMatrix(len(rows), len(cols))
	for i, r := range rows {
		from, to := m.row(r), out.row(i)
		for j, c := range cols {
			to[j] = from[c]
		}
	}
	return out
}

// mean is the mean row of a matrix without gaps.
func (m matrix) mean() []float32 {
	sums := make([]float32, m.cols)
	kernel.SumRows(m.rows, m.cols, m.data, sums)
	return scaled(sums, 1/float32(m.rows))
}

// shift adds a row to each row of a matrix without gaps.
func (m matrix) shift(by []float32) { kernel.AddBias(m.rows, m.cols, m.data, by) }

func scaled(x []float32, by float32) []float32 {
	x = slices.Clone(x)
	for i := range x {
		x[i] *= by
	}
	return x
}

// algebra multiplies matrices on several threads.
type algebra struct{ ws *kernel.Workspace }

func (s *Survey) algebra() algebra {
	a := algebra{new(kernel.Workspace)}
	a.ws.Share(s.slots)
	return a
}

// addProduct adds x y to a matrix, and returns that matrix.
func (a algebra) addProduct(to, x, y matrix) matrix {
	defer a.ws.Join()
	kernel.Gemm(x.transposed, y.transposed, x.rows, y.cols, x.cols, x.data, x.stride, y.data, y.stride, true, to.data, to.stride, a.ws)
	return to
}

func (a algebra) product(x, y matrix) matrix { return a.addProduct(newMatrix(x.rows, y.cols), x, y) }

// upperGram returns the upper triangle of xᵀx, and some of the rest.
func (a algebra) upperGram(x matrix) matrix {
	const strip = 128
	gram := newMatrix(x.cols, x.cols)
	for at := 0; at < x.cols; at += strip {
		n := min(strip, x.cols-at)
		a.addProduct(gram.view(0, at+n, at, n), x.view(0, x.rows, 0, at+n).t(), x.view(0, x.rows, at, n))
	}
	return gram
}

// inverseRoot returns the upper triangular R with R Rᵀ = (G + ridge D)⁻¹, given the upper triangle of a Gram matrix G. D is G's diagonal plus a part of that
// diagonal's mean, so that an input that is seldom active gets no large weight.
func (a algebra) inverseRoot(gram matrix, ridge float64) matrix {
	n, floor := gram.rows, 1e-12
	for i := range n {
		floor += float64(max(0, gram.row(i)[i])) / (10 * float64(n))
	}
	scales, unit := make([]float32, n), newMatrix(n, n)
	for i := range n {
		scales[i] = float32(1 / math.Sqrt(float64(max(0, gram.row(i)[i]))+floor))
		for j := range i + 1 {
			v := flushed(gram.row(j)[i] * scales[i] * scales[j])
			unit.row(i)[j], unit.row(j)[i] = v, v
		}
	}
	root := a.whitening(unit, ridge)
	for i, scale := range scales {
		copy(root.row(i), scaled(root.row(i), scale))
	}
	return root
}

// flushed rounds a negligible number to 0. Products of such numbers are subnormal, which is very slow on some processors.
func flushed(v float32) float32 {
	if math.Abs(float64(v)) < 1e-15 {
		return 0
	}
	return v
}

// whitening is fewshot.Whitening by halves, so that matrix products do most of the work. With B = R₁ᵀ G₁₂, R₂ whitens G₂₂ - BᵀB, and R₁₂ = -R₁ B R₂.
func (a algebra) whitening(gram matrix, ridge float64) matrix {
	n, h := gram.rows, gram.rows/2
	if n <= 48 {
		return asMatrix(fewshot.Whitening(gram.clone().data, n, ridge), n)
	}
	root := newMatrix(n, n)
	first := root.view(0, h, 0, h).set(a.whitening(gram.view(0, h, 0, h), ridge))
	b := a.product(first.t(), gram.view(0, h, h, n-h))
	minus := asMatrix(scaled(b.data, -1), b.cols)
	second := root.view(h, n-h, h, n-h).set(a.whitening(a.addProduct(gram.view(h, n-h, h, n-h).clone(), b.t(), minus), ridge))
	a.addProduct(root.view(0, h, h, n-h), first, a.product(minus, second))
	return root
}

// solve returns R Rᵀ y.
func (a algebra) solve(root, y matrix) matrix { return a.product(root, a.product(root.t(), y)) }
