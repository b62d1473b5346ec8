package duplicate

import (
	"math"
	"slices"

	"pupil/internal/kernel/vector"
)

// Side is the width and height of a Thumbnail.
const Side = 32

// Thumbnail is a whole image in grey, squeezed into a square.
type Thumbnail struct {
	Pix    [Side * Side]uint8
	Aspect float32 // the image's width / height
}

// Thresholds for Likeness.
const (
	Likely  = 0.95 // enough if features and labels agree
	Certain = 0.97 // enough on its own; round objects on white all come close
	Exact   = 0.99 // enough even among hundreds of such objects
)

// The search for a crop tries windows on a coarse grid, and refines the best one on a fine grid.
const (
	coarseGrid  = 8
	fineGrid    = 16
	smallest    = 0.5  // side of a crop, as a share of the image's
	coarseMatch = 0.85 // correlation on the coarse grid that justifies the fine search
)

// Grid is an image on the fine grid, with mean 0 and length 1, so that brightness and contrast do not matter.
type Grid [fineGrid * fineGrid]float32

// Grid halves the thumbnail. It is cheap enough to be computed whenever it is needed.
func (p *Thumbnail) Grid() (g Grid) {
	var sum, squares int64
	for y := range fineGrid {
		rows, cells := (*[2 * Side]uint8)(p.Pix[2*y*Side:]), (*[fineGrid]float32)(g[y*fineGrid:])
		for x := range cells {
			v := int64(rows[2*x]) + int64(rows[2*x+1]) + int64(rows[Side+2*x]) + int64(rows[Side+2*x+1])
			cells[x], sum, squares = float32(v), sum+v, squares+v*v
		}
	}
	mean := float32(sum) / float32(len(g))
	scale := float32(1 / math.Sqrt(max(float64(squares)-float64(sum)*float64(mean), 0.5))) // a blank image stays at 0
	for i := range g {
		g[i] = (g[i] - mean) * scale
	}
	return g
}

// window is a part of an image: left, top, right and bottom, from 0 to 1.
type window [4]float32

var whole = window{0, 0, 1, 1}

// table is the summed-area table of a thumbnail.
type table [Side + 2][Side + 2]float32

func newTable(p *Thumbnail) (t table) {
	for y := range Side {
		sum := float32(0)
		for x, v := range p.Pix[y*Side:][:Side] {
			sum += float32(v) - 128
			t[y+1][x+1] = t[y][x+1] + sum
		}
	}
	return t
}

// sample divides a window into n x n cells and writes their sums, adjusted to mean 0 and length 1 so that a dot product is a correlation.
func (t *table) sample(to []float32, w window, n int) {
	var columns [fineGrid + 1]int
	var shares, above, below [fineGrid + 1]float32
	cut := func(from, to float32, i int) (int, float32) {
		at := Side * (from + (to-from)*float32(i)/float32(n))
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
	mean := float32(0)
	for _, x := range to {
		mean += x
	}
	mean /= float32(len(to))
	for i := range to {
		to[i] -= mean
	}
	vector.Normalise(to)
}

// edges returns the differences between neighbouring cells, scaled to length 1.
func (g *Grid) edges() (v [2 * len(Grid{})]float32) {
	for i, c := range g {
		if i%fineGrid > 0 {
			v[2*i] = c - g[i-1]
		}
		if i >= fineGrid {
			v[2*i+1] = c - g[i-fineGrid]
		}
	}
	vector.Normalise(v[:])
	return v
}

func compareEdges(a, b Grid) float32 {
	x, y := a.edges(), b.edges()
	return vector.Dot32(x[:], y[:])
}

// Likeness returns the correlation of two images' edges. With crops, either may be a part of the other, or mirrored. It does not allocate.
func Likeness(a, b *Thumbnail, crops bool) float32 {
	best := compareEdges(a.Grid(), b.Grid())
	if crops && best < Likely {
		best = max(best, findIn(a, b), findIn(b, a))
	}
	return best
}

// findIn returns the likeness of part to the best matching window of image.
func findIn(image, part *Thumbnail) float32 {
	t, other := newTable(image), newTable(part)
	w, view, correlation := t.scan(&other, part.Aspect/image.Aspect)
	if correlation < coarseMatch {
		return 0
	}
	var wanted, cells Grid
	other.sample(wanted[:], view, fineGrid)
	if view != whole { // the sums of a mirrored window are negative
		for i := range wanted {
			wanted[i] = -wanted[i]
		}
	}
	t.sample(cells[:], t.refine(w, wanted[:], cells[:]), fineGrid)
	return compareEdges(cells, wanted)
}

// scan tries windows of one shape (width / height) at all sizes and positions. It returns the best, and the matching view of the other image: whole or
// mirrored.
func (t *table) scan(other *table, shape float32) (best, view window, correlation float32) {
	const sizes, shrinking, stride = 5, 0.09, 0.1
	mirrored := window{1, 0, 0, 1}
	var cells, straight, turned [coarseGrid * coarseGrid]float32
	other.sample(straight[:], whole, coarseGrid)
	turned = straight
	for row := range coarseGrid {
		slices.Reverse(turned[row*coarseGrid:][:coarseGrid])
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
			if c := vector.Dot32(cells[:], straight[:]); c > correlation {
				best, view, correlation = w, whole, c
			}
			if c := vector.Dot32(cells[:], turned[:]); c > correlation {
				best, view, correlation = w, mirrored, c
			}
		}
	}
	return best, view, correlation
}

// refine moves the sides of a window in shrinking steps, as long as its correlation with wanted rises.
func (t *table) refine(w window, wanted, cells []float32) window {
	correlation := func(w window) float32 {
		t.sample(cells, w, fineGrid)
		return vector.Dot32(cells, wanted)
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
