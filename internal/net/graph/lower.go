package graph

import (
	"maps"
	"slices"
)

// Classify gives a bound graph another classifier of its pooled features: weights [classes, features] and their bias.
func (g *Graph) Classify(weights, bias []float32) *Graph {
	b := Builder{Graph: g.with(slices.Clone(g.Ops))}
	b.Values, b.Outputs = slices.Clone(g.Values), maps.Clone(g.Outputs)
	w := Constant("head.weight", make([]float32, len(weights)), len(bias), g.Shape(Pooled).C)
	w.Inward(w.Data, weights)
	o := Op{Type: Linear, Name: "head", In: []int{g.Value(Pooled)}, Weight: w, Bias: Constant("head.bias", bias, len(bias))}
	b.Outputs[Logits] = b.Op(o, Shape{1, 1, len(bias)})
	return b.Graph
}

// Lower rewrites a folded graph with the few operations that small runtimes have, also in int8. It takes pixels from 0 to 255 and ends with one
// output, besides which it names the pooled features. Operation i makes value i+1. Linear layers and shortcuts become convolutions, and
// the only activations are ReLU and ReLU6.
func (g *Graph) Lower(output Output) *Graph {
	lowered, _ := g.LowerTraced(output)
	return lowered
}

// LowerTraced is Lower that also returns which value each of the graph's has become.
func (g *Graph) LowerTraced(output Output) (*Graph, map[int]int) {
	image := g.Values[0]
	b := NewBuilder(image.H, image.C)
	b.Name, b.Input, b.Graph.Fixed, b.Values[0] = g.Name, g.Input, g.Fixed, image
	factors, shifts := make([]float32, image.C), make([]float32, image.C)
	for i, std := range g.Input.Std {
		factors[i], shifts[i] = float32(1/(255*std)), float32(-g.Input.Mean[i]/std)
	}
	at := map[int]int{0: b.Op(Op{
		Type: Depthwise, Name: "pixels", In: []int{0}, Size: 1, Stride: 1,
		Weight: Constant("pixels.weight", factors, image.C, 1, 1, 1), Bias: Constant("pixels.bias", shifts, image.C),
	}, image)}
	wanted := g.ValuesOf(output)
	if g.Shape(output).H == 1 && !slices.ContainsFunc(g.Ops, func(o Op) bool { return o.Type == SpaceToDepth }) { // a classifier from an ONNX file need not read the features
		wanted = g.ValuesOf(output, Pooled)
	}
	for _, o := range g.Prune(wanted...).Ops {
		o.In = slices.Clone(o.In)
		for i, v := range o.In {
			o.In[i] = at[v]
		}
		at[o.Out] = b.Lowered(o, g.Values[o.Out])
	}
	if v, ok := at[g.Value(Pooled)]; ok {
		b.Outputs[Pooled] = v
	}
	b.Outputs[output] = len(b.Ops)
	return b.Graph, at
}

// Lowered adds the operations that Lower makes of one.
func (b *Builder) Lowered(o Op, out Shape) int {
	in := b.Values[o.In[0]].C
	switch o.Type {
	case Linear:
		o.Type, o.Window, o.Weight = Conv, Window{Size: 1, Stride: 1}, Constant(o.Weight.Name, o.Weight.Data, out.C, in, 1, 1)
	case Shortcut:
		o = o.AsConv(in, out.C)
	case Rescale:
		o = o.asDepthwise(o.Weight.Data, o.Bias.Data)
	case Activate:
		if o.Act == SiLU {
			return b.Op(Op{Type: Product, Name: o.Name, In: []int{o.In[0], b.Op(Op{Type: Sigmoid, Name: o.Name, In: o.In}, out)}}, out)
		}
		o = o.asDepthwise(slices.Repeat([]float32{1}, in), make([]float32, in))
	}
	switch o.Act {
	case HardSwish:
		o.Act = ""
		return b.Op(Op{Type: Swish, Name: o.Name, In: []int{b.Op(o, out)}}, out)
	case HardSigmoid: // ReLU6(v+3) / 6, of an operation with a bias
		o.Act, o.Bias = ReLU6, o.Bias.holding(slices.Clone(o.Bias.Data))
		for i := range o.Bias.Data {
			o.Bias.Data[i] += 3
		}
		return b.Op(Op{Type: Sixth, Name: o.Name, In: []int{b.Op(o, out)}}, out)
	}
	return b.Op(o, out)
}

// asDepthwise is the convolution of 1 x 1 that multiplies each channel by a factor, adds a shift, and ends with the operation's activation.
func (o Op) asDepthwise(factors, shifts []float32) Op {
	o.Type, o.Window = Depthwise, Window{Size: 1, Stride: 1}
	o.Weight, o.Bias = Constant(o.Name+".weight", factors, len(factors), 1, 1, 1), Constant(o.Name+".bias", shifts, len(shifts))
	return o
}

// AsConv is the convolution that does what a Shortcut between two numbers of channels does.
func (o Op) AsConv(in, out int) Op {
	filters := make([]float32, in*out)
	for i := range in {
		filters[i*out+(out-in)/2+i] = 1
	}
	o.Type, o.Weight, o.Bias = Conv, Constant(o.Name+".shortcut", filters, out, in, 1, 1), Constant(o.Name+".zeros", make([]float32, out), out)
	return o
}

// MapWeights is a bound graph whose weights, but not biases, have gone through f.
func (g *Graph) MapWeights(f func([]float32) []float32) *Graph {
	return g.each(func(o *Op) {
		if o.Weight != nil {
			o.Weight = o.Weight.holding(f(o.Weight.Data))
		}
	})
}
