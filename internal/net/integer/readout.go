package integer

import (
	"slices"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// appendReadout adds a task's readout after the logits, and returns its outputs. Its spans are the bounds of what its layers can give.
func (d *draft) appendReadout(readout *graph.Graph) (outputs []encode.IntegerOutput) {
	at, uses := map[int]int{0: d.Value(graph.Logits)}, readout.Uses(nil)
	for _, o := range readout.Ops {
		first := len(d.Ops)
		o.In = []int{at[o.In[0]]}
		at[o.Out] = d.Lowered(o, readout.Values[o.Out])
		for i := first; i < len(d.Ops); i++ {
			bounds := probabilities
			if d.Ops[i].Filters() {
				bounds = d.adapt(&d.Ops[i])
			}
			d.spans = append(d.spans, bounds)
		}
		if uses[o.Out] == 0 {
			outputs = append(outputs, encode.IntegerOutput{Name: o.Name, Value: at[o.Out], Offset: d.takeOffset()})
		}
	}
	return outputs
}

// adapt gives a linear layer tensors of its own, and returns the bounds of its outputs.
//
// Rounded probabilities do not add up to 1, which would move a high quantile far. A gate after a softmax therefore gets its bias as a part of each
// weight, and so compares with the actual sum.
func (d *draft) adapt(o *graph.Op) span {
	weights, bias, in := slices.Clone(o.Weight.Data), slices.Clone(o.Bias.Data), d.spans[o.In[0]]
	o.Weight, o.Bias = graph.Constant(o.Weight.Name, weights, o.Weight.Shape...), graph.Constant(o.Bias.Name, bias, len(bias))
	switch from := d.Maker(o.In[0]).Type; {
	case from == graph.Softmax && o.Act != "":
		for i := range weights {
			weights[i] += bias[i%len(bias)]
		}
		clear(bias)
	case from == graph.Sixth:
		in = span{0, 1}
	}
	low, high := slices.Clone(bias), slices.Clone(bias)
	for i, w := range weights {
		low[i%len(bias)] += min(w*in[0], w*in[1])
		high[i%len(bias)] += max(w*in[0], w*in[1])
	}
	return span{slices.Min(low), slices.Max(high)}
}

// takeOffset moves the last value to 0 if it is far from there, as years are, and returns by how much. The 256 steps of int8 always include 0, and
// few of them would be used.
func (d *draft) takeOffset() float32 {
	const far = 4 // times the width of the span
	last, s := d.Ops[len(d.Ops)-1], &d.spans[len(d.Ops)]
	offset := s[0]
	if max(s[0], -s[1]) <= far*(s[1]-s[0]) {
		return 0
	}
	for k := range last.Bias.Data {
		last.Bias.Data[k] -= offset
	}
	*s = span{0, s[1] - offset}
	return offset
}
