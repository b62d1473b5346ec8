package appearance

import (
	"math"

	"pupil/internal/kernel/vector"
)

const (
	side        = 48 // pixels of the views that are described
	descriptors = 4
)

// describe returns the descriptors of a view, [side, side, 3] in 0..1. Each sees another kind of difference between classes, and ignores the others.
func describe(view []float32) [][]float32 {
	edges := edgesOf(view)
	layout, figure := shapes(edges)
	return [][]float32{quantiles(view, edges), colourGrid(view), layout, figure}
}

// edge is the gradient of the grey values at a pixel.
type edge struct{ x, y, direction, energy float64 }

func edgesOf(view []float32) []edge {
	v := make([]float32, side*side)
	for i := range v {
		v[i] = (view[3*i] + view[3*i+1] + view[3*i+2]) / 3
	}
	edges := make([]edge, 0, side*side)
	for row := 1; row < side-1; row++ {
		for column := 1; column < side-1; column++ {
			i := row*side + column
			slope := func(along, across int) float64 { // Sobel's
				return float64(2*(v[i+along]-v[i-along]) + v[i+along+across] - v[i-along+across] + v[i+along-across] - v[i-along-across])
			}
			dx, dy := slope(1, side), slope(side, 1)
			edges = append(edges, edge{float64(column), float64(row), (math.Atan2(dy, dx)/(2*math.Pi) + 1) * directions, dx*dx + dy*dy})
		}
	}
	return edges
}

// shares are those of the pixels below each quantile. The outer ones find small marks.
var shares = []float64{0, 0.003, 0.01, 0.03, 0.06, 0.1, 0.15, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.85, 0.9, 0.94, 0.97, 0.99, 0.997, 0.9999}

// quantiles describes how much of a view has each brightness, colour and sharpness, wherever that is.
func quantiles(view []float32, edges []edge) (out []float32) {
	const levels = 256
	var counts [4][levels]int
	count := func(of int, v float32) { counts[of][min(max(int(v*levels), 0), levels-1)]++ }
	for i := 0; i < len(view); i += 3 {
		r, g, b := view[i], view[i+1], view[i+2]
		count(0, (r+g+b)/3)
		count(1, (1+r-g)/2)
		count(2, (1+b-g)/2)
	}
	for _, e := range edges {
		count(3, float32(math.Sqrt(e.energy)/4))
	}
	for of, total := range []int{side * side, side * side, side * side, len(edges)} {
		level, below := 0, counts[of][0]
		for _, share := range shares {
			for float64(below) <= share*float64(total) {
				level++
				below += counts[of][level]
			}
			out = append(out, float32(level)/levels)
		}
	}
	return out
}

// colourGrid describes where the colours are.
func colourGrid(view []float32) []float32 {
	const cells, cell = 6, side / 6
	grid := make([]float32, cells*cells*3)
	for i, v := range view {
		row, column := i/3/side/cell, i/3%side/cell
		grid[(row*cells+column)*3+i%3] += v / (cell * cell)
	}
	return grid
}

const (
	cells      = 4 // of a side of a histogram's grid
	directions = 8
)

// histogram is an image's gradients by place and direction, [cells, cells, directions], of length 1 (Dalal and Triggs 2005).
type histogram [cells * cells * directions]float64

// shapes returns two histograms: one over the whole view, for where things are, and one around its strongest edges, for how they look wherever they are.
// The second ends with the radius of these edges.
func shapes(edges []edge) (layout, figure []float32) {
	total, x, y, square := math.SmallestNonzeroFloat64, 0.0, 0.0, 0.0
	for _, e := range edges {
		w := e.energy * e.energy // so that noise does not move the centre
		total, x, y, square = total+w, x+w*e.x, y+w*e.y, square+w*(e.x*e.x+e.y*e.y)
	}
	x, y = x/total, y/total
	radius := math.Sqrt(max(square/total-x*x-y*y, 1))
	var whole, around histogram
	for _, e := range edges {
		const middle = (side - 1) / 2.0
		whole.add((e.x-middle)/side, (e.y-middle)/side, e.direction, e.energy)
		around.add((e.x-x)/(3*radius), (e.y-y)/(3*radius), e.direction, e.energy)
	}
	return whole.roots(), append(around.roots(), float32(math.Log(radius)))
}

// add shares a weight among the nearest cells and directions. The grid reaches from -0.5 to 0.5.
func (h *histogram) add(x, y, direction, weight float64) {
	x, y = (x+0.5)*cells-0.5, (y+0.5)*cells-0.5
	first, share := math.Modf(direction)
	for row := max(0, int(math.Floor(y))); row < cells && float64(row) < y+1; row++ {
		for column := max(0, int(math.Floor(x))); column < cells && float64(column) < x+1; column++ {
			w, cell := weight*(1-math.Abs(y-float64(row)))*(1-math.Abs(x-float64(column))), h[(row*cells+column)*directions:]
			cell[int(first)%directions] += w * (1 - share)
			cell[int(first+1)%directions] += w * share
		}
	}
}

// roots returns the roots of the energies' shares.
func (h *histogram) roots() []float32 {
	sum := math.SmallestNonzeroFloat64
	for _, v := range h {
		sum += v
	}
	for i, v := range h {
		h[i] = math.Sqrt(v / sum)
	}
	return vector.Convert[float32](h[:])
}
