package review

import (
	"math"
	"slices"
)

// Features say that two images are similar; only pixels can tell a copy from a second photograph. So the window of one thumbnail that is most
// like the other is searched for, on a coarse grid and then on a fine one, and the edges of the two are compared.
const (
	coarseGrid   = 8
	fineGrid     = 16
	smallest     = 0.5  // side of a crop, as a share of the image's
	coarseMatch  = 0.85 // correlation on the coarse grid that is worth the fine search
	sameEdges    = 0.95 // correlation of the edges of copies
	certainMatch = 0.97 // the same where neither features nor labels support it: round things on white are all alike
)

// window is a part of an image: left, top, right and bottom, from 0 to 1.
type window [4]float32

var whole = window{0, 0, 1, 1}

// table is the summed-area table of a thumbnail.
type table [thumbSide + 2][thumbSide + 2]float32

func newTable(p *Pixels) *table {
	t := new(table)
	for y := range thumbSide {
		sum := float32(0)
		for x, v := range p.thumb[y*thumbSide:][:thumbSide] {
			sum += float32(v) - 128
			t[y+1][x+1] = t[y][x+1] + sum
		}
	}
	return t
}

// sample cuts a window into n x n cells, and writes the sum of each.
func (t *table) sample(to []float32, w window, n int) {
	var columns [fineGrid + 1]int
	var shares, above, below [fineGrid + 1]float32
	cut := func(from, to float32, i int) (int, float32) {
		at := thumbSide * (from + (to-from)*float32(i)/float32(n))
		return int(at), at - float32(int(at))
	}
	for i := range n + 1 {
		columns[i], shares[i] = cut(w[0], w[2], i)
	}
	for j := range n + 1 {
		y, down := cut(w[1], w[3], j)
		upper, lower := &t[y], &t[y+1]
		for i, x := range columns[:n+1] {
			left, right := upper[x]+down*(lower[x]-upper[x]), upper[x+1]+down*(lower[x+1]-upper[x+1])
			below[i] = left + shares[i]*(right-left)
			if i > 0 && j > 0 {
				to[(j-1)*n+i-1] = below[i] - below[i-1] - above[i] + above[i-1]
			}
		}
		above = below
	}
}

// standardise gives a vector the mean 0 and the length 1, so that a product is a correlation.
func standardise(v []float32) {
	mean := float32(0)
	for _, x := range v {
		mean += x
	}
	mean /= float32(len(v))
	for i := range v {
		v[i] -= mean
	}
	normalise(v)
}

// edges are the differences of the neighbouring cells of the fine grid, with length 1.
func edges(cells []float32) []float32 {
	v := make([]float32, 0, 2*len(cells))
	for i, c := range cells {
		if i%fineGrid > 0 {
			v = append(v, c-cells[i-1])
		}
		if i >= fineGrid {
			v = append(v, c-cells[i-fineGrid])
		}
	}
	normalise(v)
	return v
}

// likeness is how well the edges of two images agree, up to 1. With crops one may be a part of the other, or mirrored.
func likeness(a, b *Pixels, crops bool) float32 {
	if a == nil || b == nil || a.blank() || b.blank() {
		return 0
	}
	best := dot(edges(a.vector()), edges(b.vector()))
	if crops && best < sameEdges {
		best = max(best, findIn(a, b), findIn(b, a))
	}
	return best
}

// findIn is the likeness of part with the best window of an image.
func findIn(image, part *Pixels) float32 {
	t, other := newTable(image), newTable(part)
	w, view, correlation := t.scan(other, part.aspect/image.aspect)
	if correlation < coarseMatch {
		return 0
	}
	wanted, cells := make([]float32, fineGrid*fineGrid), make([]float32, fineGrid*fineGrid)
	other.sample(wanted, view, fineGrid)
	standardise(wanted)
	if view != whole { // the sums of a mirrored window are negative
		for i := range wanted {
			wanted[i] = -wanted[i]
		}
	}
	t.sample(cells, t.refine(w, wanted, cells), fineGrid)
	return dot(edges(cells), edges(wanted))
}

// scan tries windows of a shape (width / height) at all sizes and places. It returns the best, and the view of the other image that fits it:
// whole, or mirrored.
func (t *table) scan(other *table, shape float32) (best, view window, correlation float32) {
	const sizes, shrinking, stride = 5, 0.09, 0.1
	mirrored := window{1, 0, 0, 1}
	var cells, straight, turned [coarseGrid * coarseGrid]float32
	other.sample(straight[:], whole, coarseGrid)
	standardise(straight[:])
	turned = straight
	for row := range slices.Chunk(turned[:], coarseGrid) {
		slices.Reverse(row)
	}
	places := func(size float32) int { return int(math.Ceil(float64((1 - size) / size / stride / 2))) } // on each side of the middle
	for size := range sizes {
		scale := 1 - shrinking*float32(size)
		width, height := scale*min(1, shape), scale*min(1, 1/shape)
		if min(width, height) < smallest {
			break
		}
		across, down := places(width), places(height)
		for i := range (2*across + 1) * (2*down + 1) {
			x, y := (1-width)*float32(i%(2*across+1))/float32(max(1, 2*across)), (1-height)*float32(i/(2*across+1))/float32(max(1, 2*down))
			w := window{x, y, min(1, x+width), min(1, y+height)}
			t.sample(cells[:], w, coarseGrid)
			standardise(cells[:])
			if c := dot(cells[:], straight[:]); c > correlation {
				best, view, correlation = w, whole, c
			}
			if c := dot(cells[:], turned[:]); c > correlation {
				best, view, correlation = w, mirrored, c
			}
		}
	}
	return best, view, correlation
}

// refine moves the sides of a window, in ever smaller steps, while that makes it more like what is wanted.
func (t *table) refine(w window, wanted, cells []float32) window {
	correlation := func(w window) float32 {
		t.sample(cells, w, fineGrid)
		standardise(cells)
		return dot(cells, wanted)
	}
	best := correlation(w)
	for _, step := range []float32{0.03, 0.03, 0.015, 0.015, 0.008, 0.008, 0.004, 0.004} {
		for side := range w {
			for _, by := range []float32{step, -step} {
				moved := w
				moved[side] = min(max(w[side]+by, 0), 1)
				if c := correlation(moved); c > best {
					w, best = moved, c
					break
				}
			}
		}
	}
	return w
}
