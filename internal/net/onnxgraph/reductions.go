package onnxgraph

import (
	"math"
	"slices"

	"pupil/internal/net/graph"
)

// reduced is the Mean or the MaxPool over some axes, which stay with the size 1.
func (n node) reduced(kind graph.Type, x *tensor, axes []bool) *tensor {
	kept, dims := make([]bool, len(axes)), slices.Clone(x.dims)
	for i := range axes {
		if kept[i] = !axes[i]; axes[i] {
			dims[i] = 1
		}
	}
	l := n.layoutOf(x, kept)
	o := graph.Op{Type: kind, In: []int{n.lay(x, l)}}
	if kind == graph.MaxPool {
		o.Window = graph.Window{Size: l.shape.H, Columns: l.shape.W, Stride: 1}
	}
	return laid(n.add(o, graph.Shape{H: 1, W: 1, C: l.shape.C}), dims, l.order)
}

func (n node) mean(x *tensor, axes []bool) *tensor { return n.reduced(graph.Mean, x, axes) }

func (n node) total(x *tensor, axes []bool) *tensor {
	y := n.mean(x, axes)
	return n.rescaled(y, float64(size(x.dims)/size(y.dims)), 0)
}

// reducedAxes marks those of a reduction.
func (n node) reducedAxes(rank int) []bool {
	if list := n.list(1, "axes"); len(list) > 0 {
		return n.axes(list, rank)
	}
	n.require(n.integer("noop_with_empty_axes", 0) == 0, "it has no axes")
	return from(0, rank)
}

func (n node) reduce() *tensor {
	x := n.computed(0)
	axes := n.reducedAxes(len(x.dims))
	var y *tensor
	switch n.Operator {
	case "ReduceMax":
		y = n.reduced(graph.MaxPool, x, axes)
	case "ReduceMean":
		y = n.mean(x, axes)
	case "ReduceSum":
		y = n.total(x, axes)
	case "ReduceL1":
		y = n.total(n.absolute(x), axes)
	case "ReduceSumSquare":
		y = n.total(n.product(x, x), axes)
	default:
		y = n.squareRoot(n.total(n.product(x, x), axes))
	}
	if n.integer("keepdims", 1) == 0 {
		return n.without(y, axes)
	}
	return y
}

// lpNorm divides by the length along an axis. A vector of zeros stays as it is.
func (n node) lpNorm() *tensor {
	x, p := n.computed(0), n.integer("p", 2)
	n.require(p == 1 || p == 2, "p is %d, and must be 1 or 2", p)
	axes := only(n.axis(n.integer("axis", -1), len(x.dims)), len(x.dims))
	var length *tensor
	if p == 1 {
		length = n.total(n.absolute(x), axes)
	} else {
		length = n.squareRoot(n.total(n.product(x, x), axes))
	}
	return n.product(x, n.inverse(n.clipped(length, 1e-30, math.MaxFloat32)))
}
