package augment

import (
	"math"

	"pupil/internal/kernel"
)

// unit is x/255 for each 8-bit x: the same float32 as a division gives, and faster.
var unit = func() (u [256]float32) {
	for i := range u {
		u[i] = float32(i) / 255
	}
	return u
}()

// resize writes part r of img, changed to [size, size] along the courses of its columns and rows, to dst [size, size,
// img.Channels], with values in [0, 1] that go through last.
//
// It is PIL's bilinear resize: two passes, columns and then rows, each with a triangle filter that is widened by the
// factor of the reduction (antialiasing). Pixels outside of r do not count. What is between the passes is rounded to 8
// bits, as PIL does; what comes out is not, unless Config.Rounded wants that. Weights are computed in float64 and rounded once, sums are in the order of
// the pixels: of integers in the first pass, which is PIL's to the bit, and of float32 in the second. Rounded to 8 bits, a view is
// within 1 of 255 of PIL's, and on average within 0.04 in the worst of the tests' cases.
//
// The columns of a row are made when the first row of the view asks for them, so that they are still in the cache.
func resize(dst []float32, size int, img *Image, r rectangle, columns, rows course, last finish, s *scratch) {
	c := img.Channels
	row := size * c
	if r.width != size || columns.warp != (warp{}) {
		s.columns.compute(r.width, size, columns)
	}
	if r.height == size && rows == (course{}) {
		for y := range size {
			out := dst[y*row:][:row]
			s.squeeze(out, img, r, y, columns)
			last.apply(out)
		}
		return
	}
	s.rows.compute(r.height, size, rows)
	s.narrow = grow(s.narrow, r.height*row)
	done := 0
	for y := range size {
		weights, first := s.rows.of(y)
		for ; done < first+len(weights); done++ {
			s.squeeze(s.narrow[done*row:][:row], img, r, done, columns)
		}
		out := dst[y*row:][:row]
		s.combine(out, s.narrow[first*row:], y, last.rounded)
		last.apply(out)
	}
}

// squeeze writes row y of part r of img to out [size, channels], with the width changed to size.
func (s *scratch) squeeze(out []float32, img *Image, r rectangle, y int, columns course) {
	c := img.Channels
	src := img.Pix[((r.y+y)*img.Width+r.x)*c:][:r.width*c]
	if len(src) == len(out) && columns.warp == (warp{}) {
		if columns.mirror {
			mirrored(out, src, c)
			return
		}
		for i, p := range src {
			out[i] = unit[p]
		}
		return
	}
	if c == 1 {
		s.columns.grey(out, src)
	} else {
		s.columns.rgb(out, src)
	}
}

// mirrored writes the pixels of a row in reverse.
func mirrored(out []float32, src []uint8, channels int) {
	for ; len(src) > 0; src = src[channels:] {
		for c := range channels {
			out[len(src)-channels+c] = unit[src[c]]
		}
	}
}

// taps are the weights of a change from one length to another: output i is the sum of weights[i*stride+k] times input
// first[i]+k for k < stride. Every output has stride weights, which makes the loops simple: at the borders some are 0.
type taps struct {
	cubic    bool // Keys' cubic with a = -1/2, not the triangle
	from, to int
	start, n int // there are taps of n outputs from number start on
	course   course
	stride   int
	first    []int32
	weights  []float32
	integers []int32   // the weights as PIL has them for 8 bits: times 1 << digits
	exact    []float64 // the weights of one output before they are rounded
}

// digits is how many binary digits the integer weights have after the point.
const digits = kernel.ResampleBits

// of returns the weights of output start+i and the first input.
func (t *taps) of(i int) (weights []float32, first int) {
	return t.weights[i*t.stride:][:t.stride], int(t.first[i])
}

// compute fills in the taps. With scale = from/to and width = max(scale, 1), output i has its centre at (i+1/2) scale,
// and the input j, whose centre is j+1/2, has the weight max(0, 1 - |j + 1/2 - centre| / width), over the sum of all.
// A warp moves the centres.
func (t *taps) compute(from, to int, c course) { t.window(from, to, 0, to, c) }

// window fills in the taps of n outputs from number start on.
func (t *taps) window(from, to, start, n int, c course) {
	if t.from == from && t.to == to && t.start == start && t.n == n && t.course == c {
		return
	}
	t.from, t.to, t.start, t.n, t.course = from, to, start, n, c
	scale := float64(from) / float64(to)
	width := max(scale, 1)
	reach, filter := width, triangle
	if t.cubic {
		reach, filter = 2*width, cubic
	}
	t.stride = min(int(math.Ceil(2*reach)), from) // an enlargement's triangles are 2 wide
	t.first, t.exact = grow(t.first, n), grow(t.exact, t.stride)
	t.weights, t.integers = grow(t.weights, n*t.stride), grow(t.integers, n*t.stride)
	for i := range n {
		centre := float64((float64(start+i) + 0.5) * scale)
		if c.warp != (warp{}) {
			centre = float64(c.warp.source(centre/float64(from)) * float64(from))
		}
		first := max(int(centre-reach+0.5), 0)
		last := min(int(centre+reach+0.5), from) // one past the end
		first = max(0, min(first, from-t.stride))
		sum := 0.0
		for k := range t.exact {
			w := 0.0
			if first+k < last {
				w = filter(math.Abs((float64(first+k) - centre + 0.5) / width))
			}
			t.exact[k] = w
			sum += w
		}
		at := i
		if c.mirror {
			at = n - 1 - i
		}
		t.first[at] = int32(first)
		for k, w := range t.exact {
			t.weights[at*t.stride+k] = float32(w / sum)
			t.integers[at*t.stride+k] = int32(float64(w/sum*(1<<digits)) + math.Copysign(0.5, w))
		}
	}
}

func triangle(x float64) float64 { return max(0, 1-x) }

func cubic(x float64) float64 {
	switch {
	case x < 1:
		return float64((float64(1.5*x)-2.5)*x*x) + 1
	case x < 2:
		return (float64((float64((x-5)*x)+8)*x) - 4) * -0.5
	}
	return 0
}

// level is a sum of pixels times integer weights, as a value from 0 to 1. The cubic filter overshoots at edges.
func level(sum int32) float32 { return unit[max(0, min(255, sum>>digits))] }

// grey writes one row of one channel, rounded to 8 bits.
func (t *taps) grey(out []float32, src []uint8) {
	const half = 1 << (digits - 1)
	weights := t.integers
	if t.stride == 2 {
		for i := range out {
			w, from := weights[2*i:][:2], src[t.first[i]:][:2]
			out[i] = level(w[0]*int32(from[0]) + w[1]*int32(from[1]) + half)
		}
		return
	}
	for i := range out {
		from, sum := src[t.first[i]:][:t.stride], int32(half)
		for k, w := range weights[i*t.stride:][:t.stride] {
			sum += w * int32(from[k])
		}
		out[i] = level(sum)
	}
}

// rgb writes one row of three channels, rounded to 8 bits.
func (t *taps) rgb(out []float32, src []uint8) {
	kernel.ResampleRow(out, src, t.first[:len(out)/3], t.integers, t.stride)
}

// combine writes row y of a view, of rows that begin with the first one that it needs.
func (s *scratch) combine(out, src []float32, y int, rounded bool) {
	if !rounded {
		weights, _ := s.rows.of(y)
		kernel.CombineRows(out, src, weights)
		return
	}
	s.sums = grow(s.sums, len(out))
	for i := range s.sums {
		s.sums[i] = 1 << (digits - 1)
	}
	for k, w := range s.rows.integers[y*s.rows.stride:][:s.rows.stride] {
		for i, v := range src[k*len(out):][:len(out)] {
			s.sums[i] += w * int32(float32(255*v)+0.5)
		}
	}
	for i, sum := range s.sums {
		out[i] = level(sum)
	}
}

// grow returns a slice of length n, v's memory where that suffices. Its values are not defined.
func grow[T any](v []T, n int) []T {
	if cap(v) < n {
		return make([]T, n)
	}
	return v[:n]
}
