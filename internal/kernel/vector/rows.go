package vector

import (
	"math"
	"slices"
	"sync"

	"pupil/internal/base/parallel"
	"pupil/internal/kernel"
)

// Rows is a read-only view of a matrix [Len, Width]. Views select and transform rows on demand, so large sets of features are never copied.
type Rows struct {
	Len, Width int
	Read       func(to []float32, i int) // writes row i; safe for concurrent use
}

// Flat views a row-major matrix.
func Flat(values []float32, width int) Rows {
	return Rows{len(values) / max(1, width), width, func(to []float32, i int) { copy(to, values[i*width:][:width]) }}
}

// List views one or more rows of equal length.
func List(rows [][]float32) Rows {
	return Rows{len(rows), len(rows[0]), func(to []float32, i int) { copy(to, rows[i]) }}
}

// Pick views the rows at the given indices.
func (r Rows) Pick(indices []int) Rows {
	return Rows{len(indices), r.Width, func(to []float32, i int) { r.Read(to, indices[i]) }}
}

// Map views the rows as change leaves a copy of each.
func (r Rows) Map(change func(row []float32)) Rows {
	return Rows{r.Len, r.Width, func(to []float32, i int) {
		r.Read(to, i)
		change(to)
	}}
}

// Directions views the rows as unit vectors from their mean, and returns their distances from it. Cosines of raw features are near 1 whenever all
// images share a background, while centred ones are comparable between collections.
func (r Rows) Directions() (units Rows, distances []float32) {
	mean := r.Mean()
	read := func(to []float32, i int, scale float32) {
		r.Read(to, i)
		for j, m := range mean {
			to[j] = (to[j] - m) * scale
		}
	}
	distances, row := make([]float32, r.Len), make([]float32, r.Width)
	for i := range distances {
		read(row, i, 1)
		distances[i] = float32(math.Sqrt(Dot(row, row)))
	}
	return Rows{r.Len, r.Width, func(to []float32, i int) { read(to, i, 1/max(distances[i], 1e-15)) }}, distances
}

// All yields each row in a buffer that it reuses.
func (r Rows) All(yield func(i int, row []float32) bool) {
	row := make([]float32, r.Width)
	for i := range r.Len {
		r.Read(row, i)
		if !yield(i, row) {
			return
		}
	}
}

// Copy returns the rows as a row-major matrix, in buffer if that is large enough.
func (r Rows) Copy(buffer []float32) []float32 {
	buffer = slices.Grow(buffer[:0], r.Len*r.Width)[:r.Len*r.Width]
	for i := range r.Len {
		r.Read(buffer[i*r.Width:][:r.Width], i)
	}
	return buffer
}

// Mean returns the mean row, or zeros if there are no rows.
func (r Rows) Mean() []float32 {
	sum := make([]float64, r.Width)
	for _, row := range r.All {
		for j, v := range row {
			sum[j] += float64(v)
		}
	}
	for j := range sum {
		sum[j] /= float64(max(1, r.Len))
	}
	return Convert[float32](sum)
}

// Axis approximates the first principal component with a few steps of power iteration.
func (r Rows) Axis() []float32 {
	rows, mean := r.Copy(nil), r.Mean()
	for j := range rows {
		rows[j] -= mean[j%r.Width]
	}
	axis, along := slices.Clone(rows[:r.Width]), make([]float32, r.Len)
	for range 6 {
		for i := range along {
			along[i] = Dot32(axis, rows[i*r.Width:])
		}
		kernel.CombineRows(axis, rows, along)
		Normalise(axis)
	}
	return axis
}

// scratch is the memory for one block of Products.
type scratch struct {
	ws             kernel.Workspace
	rows, products []float32
}

var scratches = sync.Pool{New: func() any { return new(scratch) }}

// Products calls visit with each row's dot products with the rows of a matrix [n, Width]. visit may change the products but must not keep them.
// With several threads it is called concurrently, otherwise in order.
func (r Rows) Products(with []float32, threads int, visit func(i int, products []float32)) {
	n, block := len(with)/max(1, r.Width), 256
	if n > 4096 { // keeps a block's products small
		block = 64
	}
	parallel.For((r.Len+block-1)/block, threads, func(b int) {
		s := scratches.Get().(*scratch)
		defer scratches.Put(s)
		first, count := b*block, min(block, r.Len-b*block)
		s.rows = Rows{count, r.Width, func(to []float32, i int) { r.Read(to, first+i) }}.Copy(s.rows)
		s.products = slices.Grow(s.products[:0], count*n)[:count*n]
		kernel.Gemm(false, true, count, n, r.Width, s.rows, r.Width, with, r.Width, false, s.products, n, &s.ws)
		for i := range count {
			visit(first+i, s.products[i*n:][:n])
		}
	})
}

// Orthonormal applies Gram-Schmidt to the rows, twice to make up for rounding. It drops rows that depend on earlier ones.
func Orthonormal(rows []float32, width int) (basis []float32) {
	products, along := make([]float32, len(rows)/width), make([]float32, width)
	var ws kernel.Workspace
	for row := range slices.Chunk(rows, width) {
		before, n := Dot(row, row), len(basis)/width
		for pass := 0; pass < 2 && n > 0; pass++ {
			kernel.Gemm(false, false, n, 1, width, basis, width, row, 1, false, products, 1, &ws)
			kernel.CombineRows(along, basis, products[:n])
			for i, v := range along {
				row[i] -= v
			}
		}
		if after := Dot(row, row); after > 1e-10*before {
			length := math.Sqrt(after)
			for _, v := range row {
				basis = append(basis, float32(float64(v)/length))
			}
		}
	}
	return basis
}
