package onnxgraph

import (
	"math"
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
)

// Student returns a bound graph that computes the same with fewer kinds of operation, and has the file's Interface. It also names the outputs of the
// file that do not follow from the features or the logits, and which the Interface therefore lacks.
func (m *Model) Student() (_ *graph.Graph, lacking []string) {
	outputs := m.Graph.ValuesOf(graph.Pooled, graph.Logits)
	g := m.Graph.Prune(outputs...)
	g.Values = slices.Clone(g.Values)
	if m.options.BGR {
		g = withoutSwap(g)
	}
	b := graph.Builder{Graph: g.Prune()}
	for _, o := range g.Ops {
		if x, length, ok := normalizes(g, o); ok {
			o = graph.Op{Type: graph.Normalize, Name: o.Name, In: []int{x}, Out: o.Out}
			if s := g.Values[x]; math.Abs(length-1) > 1e-5 {
				o.In = []int{b.Op(o, s)}
				o.Type, o.Weight, o.Bias = graph.Rescale, vector(length, s.C), vector(0, s.C)
			}
		} else if o.Type == graph.Linear && o.In[0] != g.Value(graph.Pooled) {
			o = overMap(g, o)
		}
		b.Ops = append(b.Ops, o)
	}
	g = b.Prune(outputs...)
	g.Interface, lacking = m.interfaceOf(g)
	return g, lacking
}

// withoutSwap moves the swap of colours that a graph begins with into the convolution that follows, if there is one.
func withoutSwap(g *graph.Graph) *graph.Graph {
	blue := *g
	blue.Ops = slices.Clone(g.Ops)
	first := &blue.Ops[0]
	w := first.Weight.Data // it may have absorbed a normalisation
	first.Type, first.Window, first.Weight = graph.Rescale, graph.Window{}, weight([]float32{w[6], w[4], w[2]}, 3)
	if slices.Equal(first.Weight.Data, []float32{1, 1, 1}) && slices.Equal(first.Bias.Data, []float32{0, 0, 0}) && first.Act == "" {
		blue.Ops = asImage(blue.Ops[1:], first.Out)
	}
	if red, ok := blue.WithSwappedColours(); ok {
		return red
	}
	return g
}

// asImage changes operations so that they read value 0 in place of another.
func asImage(ops []graph.Op, value int) []graph.Op {
	for i, o := range ops {
		ops[i].In = slices.Clone(o.In)
		for k, v := range o.In {
			if v == value {
				ops[i].In[k] = 0
			}
		}
	}
	return ops
}

// overMap turns a linear layer on a flattened map, perhaps with a norm between them, into a convolution whose window is the whole map.
func overMap(g *graph.Graph, linear graph.Op) graph.Op {
	flatten, inputs := g.Maker(linear.In[0]), g.Values[linear.In[0]].C
	scale, shift := vector(1, inputs), vector(0, inputs)
	if flatten.Type == graph.Rescale && flatten.Act == "" {
		scale, shift, flatten = flatten.Weight, flatten.Bias, g.Maker(flatten.In[0])
	}
	if flatten.Type != graph.Rearrange || g.Values[flatten.In[0]].Len() != inputs {
		return linear
	}
	s, k := g.Values[flatten.In[0]], linear.Bias.Len
	filters, bias := make([]float32, inputs*k), slices.Clone(linear.Bias.Data)
	for i := range inputs {
		source, rest := 0, i
		for _, r := range slices.Backward(flatten.Runs) {
			source, rest = source+rest%r.Count*r.Step, rest/r.Count
		}
		for j, w := range linear.Weight.Data[i*k:][:k] {
			filters[source*k+j] += float32(w * scale.Data[i])
			bias[j] += float32(w * shift.Data[i])
		}
	}
	linear.Type, linear.In, linear.Window = graph.Conv, flatten.In, graph.Window{Size: s.H, Columns: s.W, Stride: 1}
	linear.Weight, linear.Bias = weight(filters, k, s.C, s.H, s.W), weight(bias, k)
	return linear
}

// normalizes reports whether an operation is the last of some that scale a vector x to a fixed length. Exporters spell that in many ways, so the
// operations are tried on a few vectors.
func normalizes(g *graph.Graph, last graph.Op) (x int, length float64, ok bool) {
	s := g.Values[last.Out]
	if s.Len() != s.C || s.C < 2 {
		return 0, 0, false
	}
	for o := last; x == 0 || g.Values[x] != s; o = g.Maker(x) {
		if !slices.Contains([]graph.Type{graph.Rearrange, graph.Scale, graph.Product, graph.Rescale}, o.Type) {
			return 0, 0, false
		}
		x = o.In[0]
	}
	part := g.Prune(last.Out)
	part.Ops = slices.DeleteFunc(part.Ops, func(o graph.Op) bool { return o.Out == x })
	part = part.Prune(last.Out)
	if slices.ContainsFunc(part.Ops, func(o graph.Op) bool { return o.Filters() || slices.Contains(o.In, 0) }) {
		return 0, 0, false
	}
	part.Ops, part.Values = asImage(part.Ops, x), append([]graph.Shape{s}, g.Values[1:]...)
	length, ok = fixedLength(part, last.Out)
	return x, length, ok
}

// fixedLength reports whether a value is the graph's input, scaled to some length.
func fixedLength(g *graph.Graph, value int) (length float64, ok bool) {
	frozen, err := infer.Freeze(g, infer.FreezeConfig{})
	if err != nil {
		return 0, false
	}
	run, err := infer.New(frozen, infer.Config{Batch: 1, Values: []int{value}})
	if err != nil {
		return 0, false
	}
	x := make([]float32, g.Values[0].C)
	for trial, size := range []float32{64, -0.125} {
		for i := range x {
			x[i] = size * (float32(i*(trial+2)%7) - 2.5)
		}
		if run.Run(x) != nil {
			return 0, false
		}
		y := run.Value(value)
		if kernel.UnitLength(x, x); trial == 0 {
			length = float64(y[0] / x[0])
		}
		if !slices.EqualFunc(x, y, func(unit, v float32) bool { return math.Abs(float64(v/unit)/length-1) < 1e-3 }) {
			return 0, false
		}
	}
	return length, true
}
