package graph

import (
	"math"
	"slices"
)

// Rounding says what the int8 of a value mean: Scale (number - Zero). Its zero value stands for float32.
type Rounding struct {
	Scale float32
	Zero  int
}

// Apply rounds values to those that int8 can say.
func (r Rounding) Apply(dst, src []float32) {
	const even = 3 << 22 // a float32 that has been added to it has lost its fraction, as by math.RoundToEven
	low, high := float32(-128-r.Zero), float32(127-r.Zero)
	for i, v := range src {
		if v /= r.Scale; v < low {
			v = low
		} else if v > high {
			v = high
		}
		dst[i] = r.Scale * (float32(v+even) - even)
	}
}

// Rounded says whether a value is int8.
func (g *Graph) Rounded(value int) bool {
	return g.Roundings != nil && g.Roundings[value] != Rounding{}
}

// Integer says whether an operation computes in int8. The others of a rounded graph compute in float32, from weights that are stored in int8.
func (g *Graph) Integer(o Op) bool {
	if slices.Contains([]Type{PReLU, Sigmoid, Normalize, AveragePool, Crop, Concat, Rearrange, SpaceToDepth}, o.Type) {
		return g.IntegerOnly
	}
	return g.Rounded(o.In[0]) && g.Rounded(o.In[len(o.In)-1]) && g.Rounded(o.Out)
}

// Spare is a rounded graph in which some values stay in float32, as do the logits, whose steps would decide close calls.
// Operations in float32 take the weights of another rounding of the same graph.
func (g *Graph) Spare(spared func(value int) bool, weights *Graph) *Graph {
	out := g.with(slices.Clone(g.Ops))
	out.Roundings = slices.Clone(g.Roundings)
	logits := map[int]bool{g.Value(Logits): true}
	for _, o := range slices.Backward(g.Ops) {
		for _, v := range o.In { // a detector gathers its logits from several layers
			logits[v] = logits[v] || logits[o.Out] && (o.Type == Concat || o.Type == SpaceToDepth)
		}
	}
	for v := range out.Roundings {
		if spared(v) || logits[v] {
			out.Roundings[v] = Rounding{}
		}
	}
	for i, o := range out.Ops {
		if !out.Integer(o) {
			out.Ops[i] = weights.Ops[i]
		}
	}
	return out
}

// Round quantizes a lowered graph statically, for runtimes that compute in int8 alone. Each value gets 256 steps over its range, weights go from
// -most to most steps, and biases are int32.
func (g *Graph) Round(rangeOf func(value int) [2]float32, most float32) *Graph {
	values := make([]Rounding, len(g.Values))
	values[0] = Rounding{1, -128}
	out := g.each(func(o *Op) {
		low, high := min(rangeOf(o.Out)[0], 0), max(rangeOf(o.Out)[1], 0) // padding is 0
		if slices.ContainsFunc(g.Ops, func(next Op) bool { return next.Type == Swish && next.In[0] == o.Out }) {
			low = max(low, -3) // all below gives 0
		}
		scale := max((high-low)/255, 1e-6)
		values[o.Out] = Rounding{scale, int(math.RoundToEven(-128 - float64(low/scale)))}
		if o.Type == MaxPool || o.Type == Upsample || o.Type == Repeat {
			values[o.Out] = values[o.In[0]] // as the runtimes' operators want it
		}
		if o.Filters() {
			o.round(values[o.In[0]].Scale, most)
		}
	})
	out.Roundings = values
	return out
}

// round gives each output channel its step. That of a channel with tiny weights is larger, so that its bias fits into 32 bits.
func (o *Op) round(in, most float32) {
	w, b := o.Weight.holding(slices.Clone(o.Weight.Data)), o.Bias.holding(slices.Clone(o.Bias.Data))
	w.Steps, b.Steps = make([]float32, b.Len), make([]float32, b.Len)
	for i, v := range w.Data {
		w.Steps[i%b.Len] = max(w.Steps[i%b.Len], max(v, -v)/most)
	}
	least := max(slices.Max(w.Steps)*0x1p-16, 1e-9)
	for k, v := range b.Data {
		w.Steps[k] = max(w.Steps[k], least, max(v, -v)/in*0x1p-30)
		step := float64(in) * float64(w.Steps[k])
		b.Steps[k], b.Data[k] = in*w.Steps[k], float32(step*math.RoundToEven(float64(v)/step))
	}
	for i, v := range w.Data {
		w.Data[i] = w.Steps[i%b.Len] * float32(math.RoundToEven(float64(v/w.Steps[i%b.Len])))
	}
	o.Weight, o.Bias = w, b
}

// Multiples are a rounded tensor's values in its steps.
func (p *Param) Multiples() []float32 {
	out := make([]float32, p.Len)
	for i, v := range p.Data {
		out[i] = float32(math.RoundToEven(float64(v) / float64(p.Steps[i%len(p.Steps)])))
	}
	return out
}

// Simulate is a rounded graph in which each value is snapped to its int8, so that float32 computes what a runtime in int8 does.
func (g *Graph) Simulate() *Graph {
	out := g.with(nil)
	out.Values = slices.Clone(g.Values)
	for _, o := range g.Ops {
		if !g.Rounded(o.Out) {
			out.Ops = append(out.Ops, o)
			continue
		}
		exact := len(out.Values)
		snap := Op{Type: Snap, Name: o.Name, In: []int{exact}, Out: o.Out}
		out.Values, o.Out = append(out.Values, g.Values[o.Out]), exact
		out.Ops = append(out.Ops, o, snap)
	}
	return out
}
