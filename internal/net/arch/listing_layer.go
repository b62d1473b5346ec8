package arch

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/net/graph"
)

// layer is an operation of a Listing. Its shape follows from those of its inputs.
type layer struct {
	Type       graph.Type       `json:"type"`
	In         []int            `json:"in"`
	Channels   int              `json:"channels,omitempty"` // of a layer that can change their number
	Groups     int              `json:"groups,omitempty"`
	Size       int              `json:"size,omitempty"`
	Columns    int              `json:"columns,omitempty"`
	Stride     int              `json:"stride,omitempty"`
	Pad        int              `json:"pad,omitempty"`
	PadEnd     int              `json:"pad_end,omitempty"`
	Activation graph.Activation `json:"activation,omitempty"`
	Planar     bool             `json:"planar,omitempty"` // see graph.Flattening

	// A crop begins at Offset, and has Growth more than its input. Both are rows, columns and channels.
	Offset [3]int `json:"offset,omitzero"`
	Growth [3]int `json:"growth,omitzero"`
}

var (
	noActivation     = []graph.Activation{""}
	fusedActivations = []graph.Activation{"", graph.ReLU, graph.ReLU6, graph.HardSwish, graph.HardSigmoid}

	// layerActivations has the types that a layer can have, and the activations that each can end with.
	layerActivations = graph.Table[[]graph.Activation]{
		graph.Conv: fusedActivations, graph.Depthwise: fusedActivations, graph.Grouped: fusedActivations, graph.Linear: fusedActivations,
		graph.Rescale: fusedActivations, graph.Add: {"", graph.ReLU, graph.ReLU6},
		graph.Activate: {graph.ReLU, graph.ReLU6, graph.HardSwish, graph.HardSigmoid, graph.SiLU},
		graph.PReLU:    noActivation, graph.Sigmoid: noActivation, graph.Normalize: noActivation, graph.Scale: noActivation, graph.Product: noActivation,
		graph.Mean: noActivation, graph.MaxPool: noActivation, graph.AveragePool: noActivation, graph.Shortcut: noActivation,
		graph.Upsample: noActivation, graph.Crop: noActivation, graph.Concat: noActivation, graph.Rearrange: noActivation,
	}
)

// Limits, so that a damaged file cannot ask for all memory.
const (
	maxElements   = 1 << 28 // of a value
	maxParameters = 1 << 29
)

// winogradSide is the side of a map from which on Winograd's algorithm saves more than transforming the filters in each step costs.
const winogradSide = 8

// layerOf describes an operation, without its inputs.
func layerOf(g *graph.Graph, o graph.Op) layer {
	in, out := g.Values[o.In[0]], g.Values[o.Out]
	l := layer{Type: o.Type, Size: o.Size, Stride: o.Stride, Pad: o.Pad, PadEnd: o.PadEnd, Activation: o.Act, Planar: o.Planar()}
	if o.Columns != o.Size {
		l.Columns = o.Columns
	}
	switch o.Type {
	case graph.Conv, graph.Linear, graph.Shortcut:
		l.Channels = out.C
	case graph.Grouped:
		l.Channels, l.Groups = out.C, in.C/o.Weight.Shape[1]
	case graph.Crop:
		l.Offset, l.Growth = [3]int{o.Offset.H, o.Offset.W, o.Offset.C}, [3]int{out.H - in.H, out.W - in.W, out.C - in.C}
	}
	return l
}

// add checks the layer and appends it to a graph. Its error is a sentence without the subject.
func (l layer) add(b *graph.Builder) error {
	if !slices.Contains(layerActivations[l.Type], l.Activation) {
		return errors.New("has an unknown type or activation")
	}
	if !l.valid(len(b.Values)) {
		return errors.New("has impossible inputs or settings")
	}
	var in []graph.Shape
	for _, v := range l.In {
		in = append(in, b.Values[v])
	}
	out, fits := l.shape(in)
	if !fits || min(out.H, out.W, out.C) < 1 {
		return fmt.Errorf("does not fit its input of %d x %d x %d, with images of %d pixels", in[0].H, in[0].W, in[0].C, b.Values[0].H)
	}
	o := graph.Op{
		Type: l.Type, Name: fmt.Sprint("layers.", len(b.Ops)), In: l.In, Window: l.window(), Act: l.Activation, Winograd: out.H >= winogradSide,
		Offset: graph.Shape{H: l.Offset[0], W: l.Offset[1], C: l.Offset[2]},
	}
	if l.Type == graph.Rearrange {
		o.Runs = graph.Flattening(in[0], l.Planar)
	}
	filters := []int{out.C, in[0].C / max(l.Groups, 1), max(l.Size, 1), cmp.Or(l.Columns, l.Size, 1)}
	if l.Type == graph.Depthwise {
		filters[1] = 1
	}
	if volume(out.H, out.W, out.C) > maxElements || o.Filters() && volume(filters...) > float64(maxParameters-graph.Len(b.Params)) {
		return errors.New("is too large")
	}
	if o.Filters() {
		o.Weight = b.Param(o.Name+".weight", graph.Weight, small, filters...)
	} else if l.Type == graph.Rescale || l.Type == graph.PReLU {
		o.Weight = b.Param(o.Name+".weight", graph.Norm, graph.Init{Value: 1}, out.C)
	}
	if o.Filters() || l.Type == graph.Rescale {
		o.Bias = b.Param(o.Name+".bias", graph.Bias, graph.Init{}, out.C)
	}
	b.Op(o, out)
	return nil
}

func volume(dims ...int) float64 {
	n := 1.0
	for _, d := range dims {
		n *= float64(d)
	}
	return n
}

func (l layer) window() graph.Window {
	return graph.Window{Size: l.Size, Columns: l.Columns, Stride: l.Stride, Pad: l.Pad, PadEnd: l.PadEnd}
}

func (l layer) is(types ...graph.Type) bool { return slices.Contains(types, l.Type) }

// valid checks what does not depend on shapes, for a layer after so many values.
func (l layer) valid(values int) bool {
	inputs := 1
	if l.is(graph.Add, graph.Scale, graph.Product) {
		inputs = 2
	} else if l.is(graph.Concat) {
		inputs = max(len(l.In), 1)
	}
	counts, shifts := []int{l.Channels, l.Groups, l.Size, l.Columns, l.Stride, l.Pad, l.PadEnd}, slices.Concat(l.Offset[:], l.Growth[:])
	switch side := min(l.Size, cmp.Or(l.Columns, l.Size)); {
	case len(l.In) != inputs || slices.Min(l.In) < 0 || slices.Max(l.In) >= values,
		slices.Min(counts) < 0 || slices.Min(shifts) < -MaxOutputs || max(slices.Max(counts), slices.Max(shifts)) > MaxOutputs,
		l.Channels > 0 != l.is(graph.Conv, graph.Grouped, graph.Linear, graph.Shortcut), l.Groups > 0 != l.is(graph.Grouped),
		l.is(graph.MaxPool, graph.AveragePool) && 2*l.Pad > side:
		return false
	case l.is(graph.Conv, graph.Depthwise, graph.Grouped, graph.Shortcut, graph.MaxPool, graph.AveragePool):
		return l.Stride > 0 && l.Pad+l.PadEnd < side
	}
	return l.window() == graph.Window{}
}

// shape is that of the output, if the inputs fit the layer and each other.
func (l layer) shape(in []graph.Shape) (out graph.Shape, fits bool) {
	x := in[0]
	vector := graph.Shape{H: 1, W: 1, C: x.C}
	switch l.Type {
	case graph.Add, graph.Product:
		return x, in[1] == x
	case graph.Scale:
		return x, in[1] == vector
	case graph.Mean:
		return vector, true
	case graph.Linear, graph.Normalize:
		return graph.Shape{H: 1, W: 1, C: cmp.Or(l.Channels, x.C)}, x == vector
	case graph.Rearrange:
		return graph.Shape{H: 1, W: 1, C: x.Len()}, true
	case graph.Upsample:
		return graph.Shape{H: 2 * x.H, W: 2 * x.W, C: x.C}, true
	case graph.Crop:
		return graph.Shape{H: x.H + l.Growth[0], W: x.W + l.Growth[1], C: x.C + l.Growth[2]}, true
	case graph.Concat:
		for _, other := range in[1:] {
			if x.C += other.C; other.H != x.H || other.W != x.W || x.C > MaxOutputs {
				return x, false
			}
		}
	case graph.Grouped:
		if x.C%l.Groups != 0 || l.Channels%l.Groups != 0 {
			return x, false
		}
	case graph.Shortcut:
		if l.Channels < x.C || max(l.Size, l.Columns) > 1 {
			return x, false
		}
	}
	if l.Size == 0 {
		return x, true
	}
	padding := 2*l.Pad + l.PadEnd
	return l.window().Over(x, cmp.Or(l.Channels, x.C)), x.H+padding >= l.Size && x.W+padding >= cmp.Or(l.Columns, l.Size)
}
