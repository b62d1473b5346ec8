package graph

import (
	"fmt"
	"slices"
)

// MixesChannels reports whether each of an operation's output channels depends on all input channels by weights.
func (o Op) MixesChannels() bool { return o.Type == Conv || o.Type == Linear }

// Narrowed returns an unbound graph with fewer channels. widths has those of its layers that mix them, in their order and as far as it reaches.
// It never changes the logits. A width of 0 drops the residual branch that the layer is in, or a classifier's hidden layer.
// All tensors keep their names.
func (g *Graph) Narrowed(widths []int) (*Graph, error) {
	const dropped = -1
	b := &Builder{Graph: &Graph{Name: g.Name, Input: g.Input, Values: []Shape{g.Values[0]}, Outputs: map[Output]int{}}}
	moved := make([]int, len(g.Values))
	for _, o := range g.Ops {
		shape, out := g.Values[o.Out], &moved[o.Out]
		if o.In = slices.Clone(o.In); o.MixesChannels() && len(widths) > 0 && o.Out != g.Value(Logits) {
			if widths[0] < 0 || widths[0] > shape.C {
				return nil, fmt.Errorf("%s cannot have %d channels; it has at most %d", o.Name, widths[0], shape.C)
			}
			shape.C, widths = widths[0], widths[1:]
		}
		for i, v := range o.In {
			o.In[i] = moved[v]
		}
		if o.Out == g.Value(Logits) && o.In[0] == dropped {
			o.In[0] = moved[g.Value(Pooled)]
		}
		if o.Type == Add && o.In[0] == dropped {
			*out = o.In[1]
			continue
		} else if shape.C == 0 || slices.Contains(o.In, dropped) {
			*out = dropped
			continue
		}
		first, last := b.Values[o.In[0]].C, b.Values[o.In[len(o.In)-1]].C
		if first != last || o.Type == Shortcut && first > shape.C {
			return nil, fmt.Errorf("the channels do not fit together in %s", o.Name)
		} else if !o.MixesChannels() && o.Type != Shortcut {
			shape.C = first
		}
		b.reshape(&o, first, shape.C)
		*out = b.Op(o, shape)
	}
	for _, output := range []Output{FeatureMap, Pooled, Logits} {
		if v := g.Value(output); v >= 0 && moved[v] == dropped {
			return nil, fmt.Errorf("a layer without channels is in no residual branch, so the %s would be lost", output)
		} else if v >= 0 {
			b.Outputs[output] = moved[v]
		}
	}
	return b.Graph, nil
}

// reshape gives an operation of another graph tensors in this one, for other numbers of channels.
func (b *Builder) reshape(o *Op, inputs, outputs int) {
	again := func(list *[]*Param, p *Param) *Param {
		if p == nil {
			return nil
		}
		shape := slices.Clone(p.Shape)
		if shape[0] = outputs; len(shape) > 1 && o.MixesChannels() {
			shape[1] = inputs
		}
		return add(list, p.Name, p.Kind, p.Init, shape...)
	}
	o.Weight, o.Bias = again(&b.Params, o.Weight), again(&b.Params, o.Bias)
	if o.Norm != nil {
		n := *o.Norm
		n.Scale, n.Shift, n.Mean, n.Variance = again(&b.Params, n.Scale), again(&b.Params, n.Shift), again(&b.Buffers, n.Mean), again(&b.Buffers, n.Variance)
		o.Norm = &n
	}
}
