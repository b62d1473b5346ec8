package onnxgraph

import (
	"math"
	"slices"

	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// Exporters spell some operations with several nodes. These functions find them again.

// near allows for a constant that was written with seven digits.
func near(v, want float64) bool { return math.Abs(v-want) <= 3e-6*want }

// gated is the activation that x times a gate is; "": none.
func (n node) gated(x, gate *tensor) graph.Activation {
	if !x.computed || !gate.computed || !slices.Equal(x.dims, gate.dims) || !slices.Equal(x.strides, gate.strides) {
		return ""
	}
	switch o := n.maker(gate.value); {
	case !slices.Equal(o.In, []int{x.value}):
	case o.Type == graph.Sigmoid:
		return graph.SiLU
	case o.Type == graph.Activate && o.Act == graph.HardSigmoid:
		return graph.HardSwish
	}
	return ""
}

// made is the node that makes a tensor, if it has an operator and so many inputs at least.
func (n node) made(name, operator string, inputs int) (node, bool) {
	maker := n.makers[name]
	return node{scope: n.scope, Node: maker}, maker != nil && maker.Operator == operator && len(maker.In) >= inputs
}

// single is the number of a tensor that is written in the file, and has only one. Nothing is translated to find that out.
func (n node) single(name string) (float64, bool) {
	if _, literal := n.made(name, "Constant", 0); !literal && n.source.Tensors[name] == nil {
		return 0, false
	}
	if x := n.get(name); !x.computed && !x.isSequence && len(x.dims) <= 1 && size(x.dims) == 1 {
		return n.numbers(x)[0], true
	}
	return 0, false
}

// operand finds a tensor that is made by an operator from another and a single number, and returns these.
func (n node) operand(name, operator string) (other string, number float64, ok bool) {
	maker, ok := n.made(name, operator, 2)
	if !ok {
		return "", 0, false
	}
	if number, ok = n.single(maker.In[1]); ok || operator != "Add" && operator != "Mul" {
		return maker.In[0], number, ok
	}
	number, ok = n.single(maker.In[0])
	return maker.In[1], number, ok
}

// spelledGELU returns x if a Mul ends x (1 + erf(x / sqrt 2)) / 2, with the factors in any order.
func (n node) spelledGELU() (*tensor, bool) {
	for i := 0; i < 2 && len(n.In) == 2; i++ {
		inner, ok := n.made(n.In[i], "Mul", 2)
		if !ok {
			continue
		}
		factors := []string{n.In[1-i], inner.In[0], inner.In[1]}
		for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
			if half, _ := n.single(factors[order[0]]); half == 0.5 && n.onePlusErf(factors[order[1]], factors[order[2]]) {
				x := n.get(factors[order[2]])
				return x, x.computed
			}
		}
	}
	return nil, false
}

// onePlusErf reports whether a tensor is 1 + erf(x / sqrt 2).
func (n node) onePlusErf(name, x string) bool {
	name, one, _ := n.operand(name, "Add")
	erf, ok := n.made(name, "Erf", 1)
	if !ok || one != 1 {
		return false
	}
	divided, divisor, _ := n.operand(erf.In[0], "Div")
	multiplied, factor, _ := n.operand(erf.In[0], "Mul")
	return divided == x && near(divisor, math.Sqrt2) || multiplied == x && near(factor, 1/math.Sqrt2)
}

// spelledLayerNorm translates a Div that ends d / sqrt(mean(d^2) + epsilon) with d = x - mean(x), as before opset 17.
func (n node) spelledLayerNorm() (*tensor, bool) {
	if len(n.In) != 2 {
		return nil, false
	}
	centred, ok := n.made(n.In[0], "Sub", 2)
	root, ok2 := n.made(n.In[1], "Sqrt", 1)
	if !ok || !ok2 {
		return nil, false
	}
	name, epsilon, _ := n.operand(root.In[0], "Add")
	mean, ok := n.made(centred.In[1], "ReduceMean", 1)
	variance, ok2 := n.made(name, "ReduceMean", 1)
	if !ok || !ok2 || epsilon <= 0 || mean.In[0] != centred.In[0] || mean.integer("keepdims", 1) == 0 || variance.integer("keepdims", 1) == 0 {
		return nil, false
	}
	if base, exponent, _ := n.operand(variance.In[0], "Pow"); base != n.In[0] || exponent != 2 {
		return nil, false
	}
	x := centred.computed(0)
	axes := mean.reducedAxes(len(x.dims))
	if !slices.Equal(axes, variance.reducedAxes(len(x.dims))) {
		return nil, false
	}
	return n.normalised(x, axes, epsilon), true
}

// merge prunes a graph to some values, and lets operations do the rescaling and the activation that follow them, if nothing else reads their output.
func merge(g *graph.Graph, wanted []int) *graph.Graph {
	g = g.Prune(wanted...)
	const most = 8 // that one operation absorbs, since each takes a pass over its weights
	uses, place, absorbed := g.Uses(wanted), map[int]int{}, map[int]int{}
	var ops []graph.Op
	for _, o := range g.Ops {
		if i, made := place[o.In[0]]; made && uses[o.In[0]] == 1 && absorbed[i] < most && absorb(&ops[i], o) {
			ops[i].Out, place[o.Out], absorbed[i] = o.Out, i, absorbed[i]+1
		} else {
			ops, place[o.Out] = append(ops, o), len(ops)
		}
	}
	g.Ops = ops
	return g
}

// absorb makes an operation do the next one too, and reports whether it can.
func absorb(o *graph.Op, next graph.Op) bool {
	_, fused := backend.Activations[next.Act]
	switch linear := o.Filters() || o.Type == graph.Rescale; {
	case o.Act != "":
		return false
	case next.Type == graph.Activate && fused && (linear || o.Type == graph.Add):
		o.Act = next.Act
	case next.Type == graph.Rescale && (linear || o.Type == graph.ChannelNorm):
		scale := next.Weight.Data
		o.Weight, o.Bias = weight(slices.Clone(o.Weight.Data), o.Weight.Shape...), weight(slices.Clone(o.Bias.Data), len(scale))
		for row := range slices.Chunk(o.Weight.Data, len(scale)) {
			for k := range row {
				row[k] *= scale[k]
			}
		}
		for k, v := range o.Bias.Data {
			o.Bias.Data[k] = float32(float64(float64(v)*float64(scale[k])) + float64(next.Bias.Data[k]))
		}
	default:
		return false
	}
	return true
}
