package onnxgraph

import (
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
)

// alone is a shape from the file for a batch of one image, where the file has a fixed batch of more.
func (n node) alone(dims []int) []int {
	if n.batch > 1 && len(dims) > 0 && dims[0] == n.batch {
		return with(dims, 0, 1)
	}
	return dims
}

func (n node) reshape() *tensor {
	x, dims := n.in(0), n.list(1, "")
	if x.computed {
		dims = n.alone(dims)
	}
	for i, d := range dims {
		if d == 0 && n.integer("allowzero", 0) == 0 {
			dims[i] = x.dims[n.axis(i, len(x.dims))]
		}
	}
	if i := slices.Index(dims, -1); i >= 0 {
		dims[i] = 1
		dims[i] = size(x.dims) / max(1, size(n.checkDims(dims)))
	}
	n.require(!x.computed || n.batch <= 1 || len(dims) < 2 || dims[0] == 1, "it reshapes the batch; export the network with a batch of 1")
	return n.reshaped(x, dims)
}

func (n node) flatten() *tensor {
	x, axis := n.in(0), n.integer("axis", 1)
	if axis != len(x.dims) {
		axis = n.axis(axis, len(x.dims))
	}
	return n.reshaped(x, []int{size(x.dims[:axis]), size(x.dims[axis:])})
}

// without drops the marked axes, which have the size 1.
func (n node) without(x *tensor, axes []bool) *tensor {
	var dims []int
	for i, d := range x.dims {
		if !axes[i] {
			dims = append(dims, d)
		}
	}
	return n.reshaped(x, dims)
}

func (n node) squeeze() *tensor {
	x, list := n.in(0), n.list(1, "axes")
	axes := n.axes(list, len(x.dims))
	for i, d := range x.dims {
		if batch := i == 0 && x.computed && n.batch > 1; list == nil && d == 1 && !batch {
			axes[i] = true
		}
	}
	return n.without(x, axes)
}

func (n node) unsqueeze() *tensor {
	x, list := n.in(0), n.list(1, "axes")
	dims := slices.Clone(x.dims)
	for i, added := range n.axes(list, len(n.checkDims(make([]int, len(dims)+len(list))))) {
		if added {
			dims = slices.Insert(dims, min(i, len(dims)), 1)
		}
	}
	return n.reshaped(x, dims)
}

func (n node) transpose() *tensor {
	x, order := n.in(0), n.integers("perm")
	if order == nil {
		order = subset.All(len(x.dims))
		slices.Reverse(order)
	}
	n.require(slices.Equal(slices.Sorted(slices.Values(order)), subset.All(len(x.dims))), "perm is not an order of %d axes", len(x.dims))
	return n.transposed(x, order)
}

func (n node) expand() *tensor {
	x, dims := n.in(0), n.checkDims(n.list(1, ""))
	if len(dims) >= len(x.dims) && x.computed {
		dims = n.alone(dims)
	}
	return n.expanded(x, n.broadcast(x.dims, dims))
}

func (n node) concat() *tensor {
	var parts []*tensor
	for i := range n.In {
		parts = append(parts, n.in(i))
	}
	return n.concatenated(parts)
}

func (n node) concatenated(parts []*tensor) *tensor {
	n.require(len(parts) > 0, "it has no inputs")
	first := parts[0]
	axis := n.axis(n.integer("axis", 1), len(first.dims))
	dims := with(first.dims, axis, 0)
	for _, x := range parts {
		n.require(x.computed == first.computed, "it joins constants with what is computed from the image")
		n.require(len(x.dims) == len(dims) && slices.Equal(with(x.dims, axis, dims[axis]), dims), "the shapes %v and %v do not fit each other", first.dims, x.dims)
		dims[axis] += x.dims[axis]
		n.checkDims(dims)
	}
	switch {
	case len(parts) == 1:
		return first
	case !first.computed:
		return n.joined(parts, dims, axis)
	}
	l, o := n.layoutFrom(first, axis), graph.Op{Type: graph.Concat}
	within := l.shape.C / first.dims[axis]
	for _, x := range parts {
		l.shape.C = x.dims[axis] * within
		o.In = append(o.In, n.lay(x, l))
	}
	l.shape.C = dims[axis] * within
	return laid(n.add(o, l.shape), dims, l.order)
}

// span is the first index and the number of those that a slice takes of a dimension, as in Python.
func span(start, end, step, dim int) (first, count int) {
	clamp := func(at, least, most int) int {
		if at < 0 {
			at += dim
		}
		return max(least, min(at, most))
	}
	if step > 0 {
		first = clamp(start, 0, dim)
		return first, max(0, (clamp(end, 0, dim)-first+step-1)/step)
	}
	first = clamp(start, 0, dim-1)
	return first, min(dim, max(0, (first-clamp(end, -1, dim-1)-step-1)/-step))
}

func (n node) slice() *tensor {
	x, starts, ends, axes, steps := n.in(0), n.list(1, "starts"), n.list(2, "ends"), n.list(3, "axes"), n.list(4, "")
	if axes == nil {
		axes = subset.All(len(starts))
	}
	if steps == nil {
		steps = slices.Repeat([]int{1}, len(starts))
	}
	n.require(len(ends) == len(starts) && len(axes) == len(starts) && len(steps) == len(starts), "its starts, ends, axes and steps differ in length")
	first, dims, strides := make([]int, len(x.dims)), slices.Clone(x.dims), rowMajor(x.dims)
	for i, axis := range axes {
		axis = n.axis(axis, len(dims))
		n.require(steps[i] == 1 || steps[i] != 0 && !x.computed, "a step of %d is not supported", steps[i])
		first[axis], dims[axis] = span(starts[i], ends[i], steps[i], x.dims[axis])
		if strides[axis] = rowMajor(x.dims)[axis]; dims[axis] > 1 {
			strides[axis] *= steps[i]
		}
	}
	if x.computed {
		return n.cropped(x, first, dims)
	}
	at := 0
	for axis, stride := range rowMajor(x.dims) {
		at += first[axis] * stride
	}
	return n.picked(x, dims, strides, at)
}

// cropped is the part of x of a shape that begins at an element, with zeros where it is outside of x.
func (n node) cropped(x *tensor, first, dims []int) *tensor {
	var changed []int
	for axis := range n.checkDims(dims) {
		if first[axis] != 0 || dims[axis] != x.dims[axis] {
			changed = append(changed, axis)
		}
	}
	if len(changed) == 0 {
		return x
	}
	if len(dims) == 4 && x.dims[0] == 1 && changed[0] > 0 {
		offset := graph.Details{Offset: graph.Shape{H: first[2], W: first[3], C: first[1]}}
		return n.planes(n.add(graph.Op{Type: graph.Crop, In: []int{n.asMap(x)}, Details: offset}, graph.Shape{H: dims[2], W: dims[3], C: dims[1]}))
	}
	for _, axis := range changed {
		l := n.layoutFrom(x, axis)
		within := l.shape.C / x.dims[axis]
		o := graph.Op{Type: graph.Crop, In: []int{n.lay(x, l)}, Offset: graph.Shape{C: whole(float64(first[axis]) * float64(within))}}
		l.shape.C = size(n.checkDims([]int{dims[axis], within}))
		x = laid(n.add(o, l.shape), with(x.dims, axis, dims[axis]), l.order)
	}
	return x
}

func (n node) split() *tensor {
	x, sizes := n.computed(0), n.list(1, "split")
	axis, first := n.axis(n.integer("axis", 0), len(x.dims)), make([]int, len(x.dims))
	count := (x.dims[axis] + len(n.Out) - 1) / len(n.Out)
	if sizes == nil {
		first[axis] = n.result * count
		count = min(count, x.dims[axis]-first[axis])
	} else {
		n.require(len(sizes) == len(n.Out), "it has %d sizes for %d outputs", len(sizes), len(n.Out))
		for _, before := range sizes[:n.result] {
			first[axis] = min(first[axis]+max(0, before), x.dims[axis])
		}
		count = sizes[n.result]
	}
	n.require(first[axis]+count <= x.dims[axis], "its parts are larger than its input")
	return n.cropped(x, first, with(x.dims, axis, count))
}

func (n node) pad() *tensor {
	x, pads, axes := n.computed(0), n.list(1, "pads"), n.list(3, "")
	mode := n.text("mode", "constant")
	n.require(mode == "reflect" || mode == "constant" && n.scalar(2, "value", 0) == 0, "only padding with zeros or by reflection is supported")
	if axes == nil {
		axes = subset.All(len(x.dims))
	}
	n.require(len(pads) == 2*len(axes), "it has %d pads for %d axes", len(pads), len(axes))
	first, dims := make([]int, len(x.dims)), slices.Clone(x.dims)
	for i, axis := range axes {
		axis = n.axis(axis, len(dims))
		first[axis], dims[axis] = -pads[i], x.dims[axis]+pads[i]+pads[len(axes)+i]
	}
	if mode == "reflect" {
		return n.mirrored(x, first, dims)
	}
	return n.cropped(x, first, dims)
}

// mirrored is cropped with the map's mirror image around it.
func (n node) mirrored(x *tensor, first, dims []int) *tensor {
	o := graph.Op{Type: graph.Mirror, In: []int{n.asMap(x)}}
	for axis, d := range x.dims {
		before, after := -first[axis], dims[axis]-d+first[axis]
		n.require(min(before, after) >= 0 && max(before, after) < d && (axis > 1 || dims[axis] == d), "only rows and columns can be reflected, and only once")
	}
	o.Offset = graph.Shape{H: first[2], W: first[3]}
	return n.planes(n.add(o, graph.Shape{H: dims[2], W: dims[3], C: dims[1]}))
}

func (n node) gather() *tensor {
	x, places := n.in(0), n.constant(1)
	axis := n.axis(n.integer("axis", 0), len(x.dims))
	if !x.computed {
		return n.gathered(x, places, axis)
	}
	list, dims := wholes(n.numbers(places)), places.dims
	if len(x.dims) == 1 && n.batch > 1 && len(list) == n.batch*x.dims[0] { // of the whole batch
		list, dims = list[:x.dims[0]], n.alone(dims)
	}
	n.require(len(list) > 0, "it has no indices")
	first := make([]int, len(x.dims))
	if first[axis] = list[0]; list[0] < 0 {
		first[axis] += x.dims[axis]
	}
	for i, place := range list {
		n.require(place == list[0]+i && (place < 0) == (list[0] < 0) && first[axis] >= 0 && first[axis]+i < x.dims[axis], "only consecutive indices are supported")
	}
	return n.reshaped(n.cropped(x, first, with(x.dims, axis, len(list))), slices.Concat(x.dims[:axis], dims, x.dims[axis+1:]))
}
