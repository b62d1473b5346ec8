package yolox

import (
	"cmp"
	"fmt"
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
	"pupil/storage/safetensors"
)

// matcher walks back through an architecture and a file together, and collects the file's weights. It keeps the first difference as its error.
type matcher struct {
	file
	net     *graph.Graph
	matched map[int]string // the file's tensor, by the graph's value
	tensors []safetensors.Tensor
	err     error

	normalised bool // see Import
}

// expect records a difference between an operation and a node unless they are alike, and reports whether there has been none.
func (m *matcher) expect(o graph.Op, n onnxfile.Node, alike bool) bool {
	if !alike && m.err == nil {
		m.err = fmt.Errorf("its node %.60q (%.30s) differs from the %s in %s of a %s", n.Name, cmp.Or(n.Operator, "none"), o.Type, o.Name, m.net.Name)
	}
	return m.err == nil
}

// match checks that the file computes a tensor as the graph computes a value.
func (m *matcher) match(value int, tensor string) {
	o, n := m.net.Maker(value), m.makers[tensor]
	if earlier, seen := m.matched[value]; seen || m.err != nil {
		m.expect(o, n, earlier == tensor)
		return
	}
	m.matched[value] = tensor
	switch o.Type {
	case graph.Conv, graph.Depthwise:
		if o.In[0] == 0 {
			m.stem(o, n)
			return
		}
		weights, bias := m.filters(o, n, o.Window, o.Weight.Shape[0], o.Weight.Shape[1])
		m.keep(o, weights, bias)
	case graph.Activate:
		gate := m.makers[input(n, 1)]
		m.expect(o, n, n.Operator == "Mul" && gate.Operator == "Sigmoid" && input(gate, 0) == input(n, 0))
	case graph.MaxPool: // one large window in the file is a chain of small ones here
		reach := o.Pad
		for m.net.Maker(o.In[0]).Type == graph.MaxPool {
			o = m.net.Maker(o.In[0])
			reach += o.Pad
		}
		m.expect(o, n, n.Operator == "MaxPool" && has(n, "kernel_shape", 2*reach+1, 0) && moves(n, graph.Window{Stride: 1, Pad: reach}))
	case graph.Repeat:
		m.expect(o, n, (n.Operator == "Resize" || n.Operator == "Upsample") && cmp.Or(n.Attributes["mode"].Text, "nearest") == "nearest")
	case graph.Concat:
		m.expect(o, n, n.Operator == "Concat" && has(n, "axis", 1, 0) && len(n.In) == len(o.In))
	default:
		m.expect(o, n, n.Operator == "Add")
	}
	for i, v := range o.In {
		m.match(v, input(n, i))
	}
}

// moves reports whether a node has a window's stride and padding.
func moves(n onnxfile.Node, w graph.Window) bool {
	return has(n, "strides", w.Stride, 1) && has(n, "pads", w.Pad, 0) && has(n, "dilations", 1, 1)
}

// filters returns the tensors of a node that must be a convolution of some shape.
func (m *matcher) filters(o graph.Op, n onnxfile.Node, w graph.Window, outputs, inputs int) (weights, bias []float32) {
	t := m.constant(n, 1)
	if m.expect(o, n, n.Operator == "Conv" && moves(n, w) && slices.Equal(t.Shape, []int{outputs, inputs, w.Size, w.Size})) {
		weights, _ = t.Float32()
		bias, _ = m.constant(n, 2).Float32()
		m.expect(o, n, len(weights) > 0 && len(bias) == outputs)
	}
	return weights, bias
}

// keep collects a layer's tensors. The file's batch norms are folded, so the graph's only add the bias, until Unfold gives them statistics.
func (m *matcher) keep(o graph.Op, weights, bias []float32) {
	if m.err != nil {
		return
	}
	add := func(p *graph.Param, values []float32) {
		m.tensors = append(m.tensors, safetensors.FromFloat32(p.Name, p.Shape, values))
	}
	if add(o.Weight, weights); o.Norm == nil {
		add(o.Bias, bias)
		return
	}
	all := func(v float32) []float32 { return slices.Repeat([]float32{v}, len(bias)) }
	add(o.Norm.Scale, all(1))
	add(o.Norm.Shift, bias)
	add(o.Norm.Mean, all(0))
	add(o.Norm.Variance, all(1-o.Norm.Epsilon))
}
