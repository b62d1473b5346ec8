package graph

import (
	"math"

	"pupil/internal/base/random/elementary"
)

// Resampling is how positions that were learned for one square of patches are made to fit another. All are PyTorch's bicubic interpolation.
type Resampling string

// The ways of resampling.
const (
	Bicubic     Resampling = ""
	Antialiased Resampling = "antialias"
	Offset      Resampling = "offset" // as Meta's DINOv2 has it: the scale is that of a square that is 0.1 patches larger
)

// Embedding is what a bound Tokens operation adds to the patches, and gives for the tokens before them: [tokens, width].
func (g *Graph) Embedding(o Op) []float32 {
	s, patches := o.Sub, g.Values[o.In[0]]
	var table []float32
	for _, p := range []*Param{s.Class, s.Registers} {
		if p != nil {
			table = append(table, p.Data...)
		}
	}
	if s.Positions == nil {
		return append(table, make([]float32, patches.Len())...)
	}
	leading := s.Positions.Len - s.Grid*s.Grid*patches.C
	for i, v := range s.Positions.Data[:leading] {
		table[i] += v
	}
	square := s.Positions.Data[leading:]
	if patches.W != s.Grid {
		square = s.Resampling.along(square, s.Grid, patches.W, patches.C)
		square = s.Resampling.along(square, s.Grid, patches.H, patches.W*patches.C)
	}
	return append(table, square...)
}

// along resamples values [any, from, inner] to [any, to, inner].
func (r Resampling) along(values []float32, from, to, inner int) []float32 {
	out, sums := make([]float32, 0, len(values)/from*to), make([]float64, inner)
	for ; len(values) > 0; values = values[from*inner:] {
		for i := range to {
			clear(sums)
			for j, weight := range r.weights(from, to, i) {
				if weight == 0 {
					continue
				}
				for k, v := range values[j*inner:][:inner] {
					sums[k] += float64(weight * float64(v))
				}
			}
			for _, sum := range sums {
				out = append(out, float32(sum))
			}
		}
	}
	return out
}

// weights are those of all inputs in output i.
func (r Resampling) weights(from, to, i int) []float64 {
	scale, weights := float64(from)/float64(to), make([]float64, from)
	if r == Offset {
		scale = float64(from) / (float64(to) + 0.1)
	}
	centre := float64(scale*(float64(i)+0.5)) - 0.5
	if r != Antialiased { // four inputs, with the edge repeated
		first := int(math.Floor(centre)) - 1
		for j := first; j < first+4; j++ {
			weights[max(0, min(from-1, j))] += cubic(float64(j)-centre, -0.75)
		}
		return weights
	}
	sum := 0.0
	for j := range weights {
		weights[j] = cubic((float64(j)-centre)/max(scale, 1), -0.5)
		sum += weights[j]
	}
	for j := range weights {
		weights[j] /= sum
	}
	return weights
}

// cubic is Keys' kernel. The conversions keep a compiler from fusing operations, so all machines get the same bits.
func cubic(x, a float64) float64 {
	switch x = math.Abs(x); {
	case x < 1:
		return float64((float64((a+2)*x)-(a+3))*x*x) + 1
	case x < 2:
		return a * (float64((float64((x-5)*x)+8)*x) - 4)
	}
	return 0
}

// Rotary describes DINOv3's rotary positions of a square of patches; zero: there are none.
type Rotary struct {
	Base float64 // of the periods
	Side int
}

// Angles are the cosines and sines by which each patch's queries and keys turn: [patches, head width].
func (r Rotary) Angles(headWidth int) (cos, sin []float32) {
	for patch := range r.Side * r.Side {
		for _, at := range []int{patch / r.Side, patch % r.Side, patch / r.Side, patch % r.Side} {
			coordinate := float64(2*at+1)/float64(r.Side) - 1
			for j := range headWidth / 4 {
				frequency := elementary.Exp(-elementary.Log(r.Base) * float64(4*j) / float64(headWidth))
				s, c := elementary.SinCos(2 * math.Pi * coordinate * frequency)
				cos, sin = append(cos, float32(c)), append(sin, float32(s))
			}
		}
	}
	return cos, sin
}
