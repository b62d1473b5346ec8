package integer

import (
	"errors"
	"math"
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/quantize"
)

// span is from the least to the greatest of some numbers.
type span = [2]float32

// Calibrate measures the ranges of a bound graph on some images. They hold for any size of input. Students store them, so their order must not change:
// for each value of the lowered graph and each of its channels, the least and the greatest number.
func Calibrate(g *graph.Graph, images [][]byte) (flat []float32, err error) {
	l, err := lower(g)
	if err != nil {
		return nil, err
	}
	ranges, err := Config{Images: images}.ranges(l.Graph)
	for _, s := range slices.Concat(ranges...) {
		flat = append(flat, s[:]...)
	}
	return flat, err
}

// ranges are those of a lowered graph's channels, stored or measured.
func (c Config) ranges(g *graph.Graph) (r quantize.Ranges, err error) {
	if r = quantize.NewRanges(g); c.Ranges == nil || len(c.Images) > 0 {
		if r, err = c.quantizer().Measure(g); err != nil {
			return nil, err
		}
	}
	if c.Ranges != nil {
		if err := c.restore(g, r); err != nil {
			return nil, err
		}
	}
	if slices.ContainsFunc(slices.Concat(r...), func(s span) bool { return !(s[0] <= 0 && s[1] >= 0 && s[1]-s[0] <= math.MaxFloat32) }) {
		return nil, errors.New("the ranges of the network's activations are not finite, or do not include 0; train the student again")
	}
	return r, nil
}

// restore copies the stored ranges.
func (c Config) restore(g *graph.Graph, r quantize.Ranges) error {
	own, flat := len(c.Images) == 0 && g.Value(graph.Logits) >= 0, c.Ranges
	if !own {
		r = r[:g.Value(graph.Pooled)+1]
	}
	if n := 2 * len(slices.Concat(r...)); n > len(flat) || own && n < len(flat) {
		return errors.New("the stored ranges of the activations are those of another network")
	}
	for _, channels := range r {
		for k := range channels {
			channels[k], flat = span(flat), flat[2:]
		}
	}
	for v := g.Value(graph.Logits); own && c.Temperature != 0; v = g.Maker(v).In[0] { // back to the layer whose weights were divided
		for k, s := range r[v] {
			r[v][k] = span{s[0] / float32(c.Temperature), s[1] / float32(c.Temperature)}
		}
		if g.Maker(v).Filters() {
			break
		}
	}
	return nil
}

// normalisedRanges are those of the first layer for all pixels, whatever the images had.
func normalisedRanges(o graph.Op) (channels []span) {
	for c, black := range o.Bias.Data {
		white := black + float32(math.MaxUint8*o.Weight.Data[c])
		channels = append(channels, span{min(black, white, 0), max(black, white, 0)})
	}
	return channels
}

// draft is a graph with the spans of its values, before it is rounded.
type draft struct {
	graph.Builder
	spans []span
}

// probabilities is the span that runtimes require of a softmax or a sigmoid: steps of 1/256.
var probabilities = span{0, 255.0 / 256}

// constrain widens the spans until the runtimes' operators accept them.
func (d *draft) constrain() {
	const finest = 64 // the steps of a sum or a hard swish may be so many times finer than those of its input
	for before := []span(nil); !slices.Equal(before, d.spans); {
		before = slices.Clone(d.spans)
		for _, o := range d.Ops {
			for _, v := range o.In {
				switch in, out := &d.spans[v], &d.spans[o.Out]; {
				case o.Type == graph.Sigmoid:
					*out = probabilities
				case o.Type == graph.Sixth:
					*in, *out = span{0, 6}, span{out[0], max(out[1], 1)}
				case o.Type == graph.Swish || o.Type == graph.Add:
					out[1] = max(out[1], (in[1]-in[0])/finest)
				case keepsRounding(o):
					*out = span{min(in[0], out[0]), max(in[1], out[1])}
					*in = *out
				}
			}
		}
	}
}

// Grid says how each channel of one of a student's values is rounded.
type Grid struct {
	Out   []graph.Rounding
	Inner []graph.Rounding // before a hard swish; nil for other operations
}

// Grids returns the Grid of each of a student's values that the integer network has, where value 0 is the normalised image. They follow from the
// Config's Ranges, and not from the weights.
func Grids(g *graph.Graph, c Config) (map[int]Grid, error) {
	l, err := outline(g)
	if err != nil {
		return nil, err
	}
	c.Images = nil
	ranges, err := c.ranges(l.Graph)
	if err != nil {
		return nil, err
	}
	n, plan := c.round(l.Graph, ranges)
	roundings := func(v int) []graph.Rounding {
		channels := slices.Repeat([]graph.Rounding{n.Graph.Roundings[plan.At[v]]}, l.Values[v].C)
		for k := range channels {
			channels[k].Scale *= plan.Unit(v, k)
		}
		return channels
	}
	grids := map[int]Grid{}
	for own, v := range l.at {
		grid := Grid{Out: roundings(v)}
		if o := l.Maker(v); o.Type == graph.Swish {
			grid.Inner = roundings(o.In[0])
		}
		if own < len(g.Values) { // lowering adds others
			grids[own] = grid
		}
	}
	return grids, nil
}
