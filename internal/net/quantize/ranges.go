package quantize

import (
	"slices"

	"pupil/internal/net/graph"
)

// span is from the least to the greatest of some numbers, and includes 0.
type span = [2]float32

// Ranges are the spans of a graph's values: [value][channel]. Nothing is clipped, since the features of MobileNets depend on rare large numbers.
type Ranges [][]span

// NewRanges returns empty spans.
func NewRanges(g *graph.Graph) Ranges {
	r := make(Ranges, len(g.Values))
	for v, s := range g.Values {
		r[v] = make([]span, s.C)
	}
	return r
}

// add takes the values of an image.
func (r Ranges) add(values [][]float32) {
	for v, channels := range r {
		for pixel := range slices.Chunk(values[v], len(channels)) {
			for c, x := range pixel {
				if s := &channels[c]; x < s[0] {
					s[0] = x
				} else if x > s[1] {
					s[1] = x
				}
			}
		}
	}
}

// adjust changes what was seen to what must be kept.
func (r Ranges) adjust(g *graph.Graph) {
	const room = 1.5 // for values of one pixel, of which few were seen
	for _, o := range g.Ops {
		for c, s := range r[o.Out] {
			if g.Values[o.Out].H*g.Values[o.Out].W == 1 && o.Act != graph.ReLU6 && o.Type != graph.Sixth {
				r[o.Out][c] = span{room * s[0], room * s[1]}
			}
			if o.Type == graph.Swish {
				r[o.In[0]][c][0] = max(r[o.In[0]][c][0], -3) // all below gives 0
			}
		}
	}
}
