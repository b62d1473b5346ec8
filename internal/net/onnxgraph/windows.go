package onnxgraph

import (
	"math"
	"slices"

	"pupil/internal/net/graph"
)

// window is how a convolution or a pool moves over a map. Pairs are for rows and columns.
type window struct {
	size, dilation [2]int // size includes the gaps
	before, after  [2]int // padding
	stride         int
}

// pair reads an attribute with a number for each of one or two axes. A single axis is the columns.
func (n node) pair(attribute string, values []int, axes, otherwise int) [2]int {
	n.require(values == nil || len(values) == axes, "%s has %d numbers for %d axes", attribute, len(values), axes)
	both := [2]int{otherwise, otherwise}
	copy(both[2-axes:], values)
	return both
}

// asPlanes is a tensor [N, C, H, W], or one [N, C, W] with a single row, and the number of its axes behind the channels.
func (n node) asPlanes(x *tensor) (*tensor, int) {
	n.require(len(x.dims) == 3 || len(x.dims) == 4, "only one or two spatial dimensions are supported, but a tensor has the shape %v", x.dims)
	if len(x.dims) == 3 {
		return n.reshaped(x, slices.Insert(slices.Clone(x.dims), 2, 1)), 1
	}
	return x, 2
}

// spatial is the tensor of a value, with one or two axes behind the channels.
func (n node) spatial(value, axes int) *tensor {
	if axes == 1 {
		return n.without(n.planes(value), only(2, 4))
	}
	return n.planes(value)
}

// window reads the attributes for a filter of so many taps, over a map.
func (n node) window(taps [2]int, axes int, over graph.Shape) window {
	strides, pads := n.pair("strides", n.integers("strides"), axes, 1), n.integers("pads")
	n.require(axes == 1 || strides[0] == strides[1], "its strides differ: %v", strides)
	w := window{dilation: n.pair("dilations", n.integers("dilations"), axes, 1), stride: strides[1]}
	w.before, w.after = n.pair("pads", pads[:len(pads)/2], axes, 0), n.pair("pads", pads[len(pads)/2:], axes, 0)
	for i, side := range [2]int{over.H, over.W} {
		n.require(min(taps[i], w.dilation[i], w.stride) >= 1 && max(w.dilation[i], w.stride) <= maxWindow && taps[i] <= max(side, maxWindow),
			"its window, stride or dilation is not from 1 to %d", maxWindow)
		w.size[i] = (taps[i]-1)*w.dilation[i] + 1
		total := max(0, (side-1)/w.stride*w.stride+w.size[i]-side)
		switch mode := n.text("auto_pad", "NOTSET"); mode {
		case "SAME_UPPER":
			w.before[i], w.after[i] = total/2, total-total/2
		case "SAME_LOWER":
			w.before[i], w.after[i] = total-total/2, total/2
		case "VALID":
			w.before[i], w.after[i] = 0, 0
		default:
			n.require(mode == "NOTSET" && min(w.before[i], w.after[i]) >= 0, "its padding is not valid")
		}
		n.require(side+w.before[i]+w.after[i] >= w.size[i], "its window is larger than the map of %d x %d, so the image is too small", over.H, over.W)
	}
	return w
}

// over is the shape of the window's output. With ceil a last window may reach beyond the padding, if it begins before that.
func (w window) over(s graph.Shape, channels int, ceil bool) graph.Shape {
	side := func(i, n int) int {
		room := n + w.before[i] + w.after[i] - w.size[i]
		if count := room/w.stride + 1; !ceil || room%w.stride == 0 || count*w.stride >= n+w.before[i] {
			return count
		}
		return room/w.stride + 2
	}
	return graph.Shape{H: side(0, s.H), W: side(1, s.W), C: channels}
}

// native is the kernels' window that does the same on a map, if there is one. Their padding is the same for rows and columns.
func (w window) native(in, out graph.Shape) (graph.Window, bool) {
	g, least := graph.Window{Size: w.size[0], Stride: w.stride, Pad: w.before[0]}, min(w.size[0], w.size[1])
	if w.size[1] != g.Size {
		g.Columns = w.size[1]
	}
	fits := func(i, in, out int) bool {
		room := in + 2*g.Pad + g.PadEnd - w.size[i]
		return room >= 0 && room/g.Stride+1 == out
	}
	for ; w.before[0] == w.before[1] && g.Pad+g.PadEnd < least; g.PadEnd++ {
		if fits(0, in.H, out.H) && fits(1, in.W, out.W) {
			return g, true
		}
	}
	return g, false
}

// padded adds the window's padding to a map, and returns the window that is left.
func (n node) padded(x int, w window) (int, window) {
	s := n.Values[x]
	if w.before != [2]int{} || w.after != [2]int{} {
		o := graph.Op{Type: graph.Crop, In: []int{x}, Offset: graph.Shape{H: -w.before[0], W: -w.before[1]}}
		x = n.add(o, graph.Shape{H: s.H + w.before[0] + w.after[0], W: s.W + w.before[1] + w.after[1], C: s.C})
	}
	w.before, w.after = [2]int{}, [2]int{}
	return x, w
}

// unpadded is the opposite: if a map is another with zeros around it, the window adds these itself.
func (n node) unpadded(x int, w window) (int, window) {
	o := n.maker(x)
	if o.Type != graph.Crop {
		return x, w
	}
	in, out := n.Values[o.In[0]], n.Values[x]
	before := [2]int{-o.Offset.H, -o.Offset.W}
	after := [2]int{out.H - in.H - before[0], out.W - in.W - before[1]}
	if in.C != out.C || o.Offset.C != 0 || min(before[0], before[1], after[0], after[1]) < 0 {
		return x, w
	}
	for i := range before {
		w.before[i], w.after[i] = w.before[i]+before[i], w.after[i]+after[i]
	}
	return o.In[0], w
}

func (n node) convolution() *tensor {
	planes, axes := n.asPlanes(n.computed(0))
	filters, filterAxes := n.asPlanes(n.constant(1))
	x, groups := n.asMap(planes), n.integer("group", 1)
	in, k, c := n.Values[x], filters.dims[0], filters.dims[1]
	n.require(filterAxes == axes && groups > 0 && in.C%groups == 0 && in.C/groups == c && k > 0 && k%groups == 0,
		"its filters %v in %d groups do not fit an input of %d channels", filters.dims, groups, in.C)
	w := n.window([2]int(filters.dims[2:]), axes, in)
	n.require(max(w.size[0], w.size[1]) <= maxWindow, "its window is not from 1 to %d", maxWindow)
	out, o := w.over(in, k, false), graph.Op{Type: graph.Grouped, Weight: n.filters(filters, w), Bias: vector(0, k)}
	if n.has(2) {
		o.Bias = weight(n.floats(n.reshaped(n.constant(2), []int{k})), k)
	}
	x, w = n.unpadded(x, w)
	var ok bool
	if o.Window, ok = w.native(n.Values[x], out); !ok {
		x, w = n.padded(x, w)
		o.Window, _ = w.native(n.Values[x], out)
	}
	switch in = n.Values[x]; {
	case groups == 1 && in.H*in.W == 1 && w.size == [2]int{1, 1}:
		o.Type, o.Window = graph.Linear, graph.Window{}
	case c == 1 && k == groups:
		o.Type = graph.Depthwise
	case groups == 1:
		o.Type = graph.Conv
	default:
		n.spend(o.Weight.Len * (graph.Bundle(k/groups) - 1) / 4)
	}
	o.In = []int{x}
	return n.spatial(n.add(o, out), axes)
}

// filters are a constant [K, C, R, S] as [R, S, C, K], with zeros in the gaps of a dilated window.
func (n node) filters(x *tensor, w window) *graph.Param {
	k, c, rows, columns := x.dims[0], x.dims[1], x.dims[2], x.dims[3]
	dims, values := n.checkDims([]int{k, c, w.size[0], w.size[1]}), n.floats(x)
	n.spend(size(dims) - len(values))
	out := make([]float32, size(dims))
	const block = 16 // outputs, so that each line of the cache is written whole
	for first := 0; first < k; first += block {
		for i := range c * rows * columns {
			tap := i/columns%rows*w.dilation[0]*w.size[1] + i%columns*w.dilation[1]
			row := out[(tap*c+i/(rows*columns))*k:]
			for j := first; j < min(first+block, k); j++ {
				row[j] = values[j*c*rows*columns+i]
			}
		}
	}
	return weight(out, dims...)
}

// dense multiplies the last axis of x by a constant [inputs, outputs], or by the transpose of one [outputs, inputs].
func (n node) dense(x, matrix *tensor, transposed bool) *tensor {
	n.require(len(matrix.dims) == 2 && size(matrix.dims) > 0, "its weights have the shape %v, and must be a matrix", matrix.dims)
	last, c, k := n.axis(-1, len(x.dims)), matrix.dims[0], matrix.dims[1]
	var weights *graph.Param
	if transposed {
		c, k = k, c
		weights = n.filters(n.reshaped(matrix, []int{k, c, 1, 1}), window{size: [2]int{1, 1}})
	} else {
		weights = weight(n.floats(matrix), k, c, 1, 1)
	}
	n.require(x.dims[last] == c, "its weights take %d features, but get %d", c, x.dims[last])
	l := n.layoutOf(x, only(last, len(x.dims)))
	o := graph.Op{Type: graph.Linear, In: []int{n.lay(x, l)}, Weight: weights, Bias: vector(0, k)}
	if l.shape.C = k; l.shape.H*l.shape.W > 1 {
		o.Type, o.Window = graph.Conv, graph.Window{Size: 1, Stride: 1}
	}
	return laid(n.add(o, l.shape), with(x.dims, last, k), l.order)
}

func (n node) matMul() *tensor {
	if n.attends && n.in(1).computed {
		return n.matrices(n.computed(0), n.in(1))
	}
	n.require(!n.in(1).computed, "it multiplies two computed tensors, as attention does; Pupil reads only the vision transformers in docs/teachers.md, from their original weights")
	return n.dense(n.computed(0), n.constant(1), false)
}

func (n node) gemm() *tensor {
	x := n.computed(0)
	n.require(len(x.dims) == 2 && n.integer("transA", 0) == 0, "its first input must be a matrix, and not be transposed")
	x = n.rescaled(n.dense(x, n.constant(1), n.integer("transB", 0) != 0), n.real("alpha", 1), 0)
	if !n.has(2) {
		return x
	}
	return n.sum(x, n.product(n.constant(2), &tensor{numbers: []float64{n.real("beta", 1)}}))
}

func (n node) maxPool() *tensor { return n.pool(graph.MaxPool, false) }

func (n node) averagePool() *tensor {
	return n.pool(graph.AveragePool, n.integer("count_include_pad", 0) != 0)
}

// pool adds one in which the padding is zeros that count, or else is left out.
func (n node) pool(kind graph.Type, zeros bool) *tensor {
	planes, axes := n.asPlanes(n.computed(0))
	x, taps := n.asMap(planes), n.integers("kernel_shape")
	in := n.Values[x]
	if n.overhangs(taps, in) {
		if kind == graph.AveragePool {
			return n.globalAveragePool()
		}
		return n.globalMaxPool()
	}
	w := n.window(n.pair("kernel_shape", taps, axes, 1), axes, in)
	n.require(taps != nil && w.dilation == [2]int{1, 1}, "it must have a kernel_shape, and no dilation")
	out := w.over(in, in.C, n.integer("ceil_mode", 0) != 0)
	if zeros {
		x, w = n.padded(x, w)
	}
	if kind == graph.AveragePool && w.size == [2]int{in.H, in.W} && x == planes.value && w.before == [2]int{} && out.H*out.W == 1 {
		return n.spatial(n.add(graph.Op{Type: graph.Mean, In: []int{x}}, out), axes)
	}
	native, ok := w.native(n.Values[x], out)
	n.require(ok && 2*native.Pad <= min(w.size[0], w.size[1]), "its padding is not supported")
	return n.spatial(n.add(graph.Op{Type: kind, In: []int{x}, Window: native}, out), axes)
}

// overhangs reports whether a pool has one window, which is larger than the map. That is how EfficientNet pools globally in transformers.
func (n node) overhangs(taps []int, in graph.Shape) bool {
	nonzero := func(v int) bool { return v != 0 }
	return len(taps) == 2 && taps[0] > in.H && taps[1] > in.W && n.integer("ceil_mode", 0) != 0 && slices.Equal(n.integers("strides"), taps) &&
		n.text("auto_pad", "NOTSET") == "NOTSET" && !slices.ContainsFunc(n.integers("pads"), nonzero) &&
		n.pair("dilations", n.integers("dilations"), 2, 1) == [2]int{1, 1}
}

func (n node) globalAveragePool() *tensor {
	x := n.computed(0)
	return n.mean(x, from(n.axis(2, len(x.dims)), len(x.dims)))
}

func (n node) globalMaxPool() *tensor {
	planes, axes := n.asPlanes(n.computed(0))
	x := n.asMap(planes)
	in := n.Values[x]
	o := graph.Op{Type: graph.MaxPool, In: []int{x}, Size: in.H, Columns: in.W, Stride: 1}
	return n.spatial(n.add(o, graph.Shape{H: 1, W: 1, C: in.C}), axes)
}

// resized is the shape that a Resize or an Upsample asks for.
func (n node) resized(x *tensor) []int {
	n.require(n.integers("axes") == nil && n.text("keep_aspect_ratio_policy", "stretch") == "stretch", "axes and keep_aspect_ratio_policy are not supported")
	if n.has(3) {
		return n.alone(n.list(3, ""))
	}
	scales := n.Attributes["scales"].Numbers
	if len(n.In) > 1 {
		scales = n.numbers(n.constant(min(len(n.In)-1, 2)))
	}
	n.require(len(scales) == len(x.dims), "it has %d scales for %d axes", len(scales), len(x.dims))
	dims := make([]int, len(scales))
	for i, scale := range scales {
		side := scale * float64(x.dims[i])
		n.require(side == math.Trunc(side), "its scale %v does not give whole pixels", scale)
		dims[i] = whole(side)
	}
	return dims
}

func (n node) resize() *tensor {
	x := n.computed(0)
	o, dims := graph.Op{Type: graph.Nearest, In: []int{n.asMap(x)}}, n.resized(x)
	n.require(len(dims) == 4 && slices.Equal(dims[:2], x.dims[:2]), "only the height and width can be resized")
	mode, centres, rounding := n.text("mode", "nearest"), "asymmetric", "floor"
	if n.file.Opset > 10 {
		centres, rounding = n.text("coordinate_transformation_mode", "half_pixel"), n.text("nearest_mode", "round_prefer_floor")
	}
	half := centres == "half_pixel" || centres == "pytorch_half_pixel"
	switch multiple := dims[2]%x.dims[2] == 0 && dims[3]%x.dims[3] == 0; {
	case mode == "nearest" && centres == "asymmetric" && rounding == "floor" && (multiple || n.file.Opset > 10):
	case mode == "nearest" && half && multiple && (rounding == "round_prefer_floor" || rounding == "round_prefer_ceil"):
	case mode == "linear" && half && dims[2] == 2*x.dims[2] && dims[3] == 2*x.dims[3]:
		o.Type = graph.Upsample
	default:
		n.refuse("the mode %.20q with %.40q is not supported at this scale", mode, centres)
	}
	return n.planes(n.add(o, graph.Shape{H: dims[2], W: dims[3], C: dims[1]}))
}
