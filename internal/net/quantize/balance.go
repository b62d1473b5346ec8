package quantize

import (
	"maps"
	"slices"

	"pupil/internal/net/graph"
)

// balance rewrites a lowered graph so that each channel counts in a unit of its own, in which it fills its value's range (Nagel et al., "Data-Free
// Quantization Through Weight Equalization and Bias Correction", 2019). The convolutions before and after a value take the units into their weights.
//
// Hard swish does not commute with a factor. So it becomes the product of its input and a gate, ReLU6(v+3), which a depthwise convolution of 1 x 1
// computes in the true unit.
func balance(g *graph.Graph, ranges Ranges, units []unit) *Plan {
	b := graph.NewBuilder(g.Values[0].H, g.Values[0].C)
	b.Name, b.Input, b.Outputs, b.Values[0] = g.Name, g.Input, maps.Clone(g.Outputs), g.Values[0]
	at, spans := make([]int, len(g.Values)), []span{{0, 255}}
	for _, o := range g.Ops {
		from, shape := units[o.In[0]], g.Values[o.Out]
		o.In = slices.Clone(o.In)
		for i, v := range o.In {
			o.In[i] = at[v]
		}
		switch {
		case o.Filters():
			o = rescaled(o, from, units[o.Out])
		case o.Type == graph.Swish && from != nil:
			o.Type, o.In = graph.Product, append(o.In, b.Op(gate(o, from), shape))
			spans = append(spans, span{0, 6})
		}
		at[o.Out], spans = b.Op(o, shape), append(spans, union(ranges[o.Out], units[o.Out]))
	}
	for output, v := range g.Outputs {
		b.Outputs[output] = at[v]
	}
	return &Plan{b.Graph, spans, at, units}
}

// unit is what 1 means in each channel of a value; nil: 1.
type unit []float32

func (u unit) of(channel int) float32 {
	if u == nil {
		return 1
	}
	return u[channel]
}

// union is the range of a value, from those of its channels.
func union(channels []span, u unit) (all span) {
	for c, s := range channels {
		all = span{min(all[0], s[0]/u.of(c)), max(all[1], s[1]/u.of(c))}
	}
	return all
}

// rescaled is a convolution between values in other units.
func rescaled(o graph.Op, in, out unit) graph.Op {
	o.Weight, o.Bias = new(*o.Weight), new(*o.Bias)
	o.Weight.Data, o.Bias.Data = slices.Clone(o.Weight.Data), slices.Clone(o.Bias.Data)
	outputs := o.Bias.Len
	for i := range o.Weight.Data {
		c, k := i/outputs%o.Weight.Shape[1], i%outputs
		if o.Type == graph.Depthwise {
			c = k
		}
		o.Weight.Data[i] *= in.of(c) / out.of(k)
	}
	for k := range outputs {
		o.Bias.Data[k] /= out.of(k)
	}
	return o
}

// gate is ReLU6(v+3) of a hard swish's input.
func gate(swish graph.Op, in unit) graph.Op {
	name, n := swish.Name+".gate", len(in)
	return graph.Op{
		Type: graph.Depthwise, Name: name, In: []int{swish.In[0]}, Size: 1, Stride: 1, Act: graph.ReLU6,
		Weight: graph.Constant(name+".weight", in, n, 1, 1, 1), Bias: graph.Constant(name+".bias", slices.Repeat([]float32{3}, n), n),
	}
}

// chooseUnits returns the unit of each value.
func chooseUnits(g *graph.Graph, ranges Ranges) []unit {
	units := make([]unit, len(g.Values))
	for _, members := range families(g) {
		u := make(unit, len(ranges[members[0]]))
		for _, v := range members {
			for c, share := range shares(ranges[v]) {
				u[c] = max(u[c], share)
			}
		}
		for _, v := range members {
			units[v] = u
		}
	}
	for _, o := range g.Ops {
		if o.Type == graph.Swish && units[o.Out] != nil { // the gate goes up to 6
			units[o.In[0]] = slices.Clone(units[o.Out])
			for c := range units[o.Out] {
				units[o.In[0]][c] *= 6
			}
		}
	}
	return units
}

// shares say how much of its value's range each channel needs, from above 0 to 1. A channel that was nearly silent on the images may speak on
// others, so none gets much less than the median one.
func shares(channels []span) []float32 {
	out := make([]float32, len(channels))
	for c, s := range channels {
		out[c] = max(-s[0], s[1], 1e-6)
	}
	sorted := slices.Sorted(slices.Values(out))
	most := sorted[len(sorted)-1]
	least := max(sorted[len(sorted)/2]/2, most/256)
	for c, extent := range out {
		out[c] = max(extent, least) / most
	}
	return out
}

// families are the sets of values that must have the same unit, since no weights are between them. Left out are those that must keep the unit 1: the
// image, the outputs, and the gates of squeeze-and-excite.
func families(g *graph.Graph) [][]int {
	family := make([]int, len(g.Values)) // by its first value; that of the image keeps the unit 1
	join := func(a, b int) {
		from, to := max(family[a], family[b]), min(family[a], family[b])
		for v := range family {
			if family[v] == from {
				family[v] = to
			}
		}
	}
	for v := range family {
		family[v] = v
	}
	for _, o := range g.Ops {
		switch o.Type {
		case graph.Conv, graph.Depthwise:
		case graph.Scale:
			join(o.Out, o.In[0])
			join(0, o.In[1])
		case graph.Add, graph.Mean, graph.MaxPool, graph.Upsample, graph.Swish, graph.PReLU, graph.AveragePool:
			join(o.Out, o.In[0])
			join(o.Out, o.In[len(o.In)-1])
		default:
			for _, v := range append([]int{o.Out}, o.In...) {
				join(0, v)
			}
		}
	}
	for _, v := range g.Outputs {
		join(0, v)
	}
	members := make([][]int, len(g.Values))
	for v, first := range family {
		members[first] = append(members[first], v)
	}
	return slices.DeleteFunc(members[1:], func(m []int) bool { return m == nil })
}
