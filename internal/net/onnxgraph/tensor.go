package onnxgraph

import (
	"cmp"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
	"pupil/storage/safetensors"
)

// tensor is one of the file's, for a batch of one image. It is computed from the image, or a constant, or a sequence of constants.
type tensor struct {
	dims []int

	// A computed tensor is a view of all elements of a value: a step along axis i goes strides[i] elements further, which is 0 if the axis repeats them.
	computed bool
	value    int
	strides  []int

	// A constant is stored in the file, or has numbers in row-major order.
	stored  *safetensors.Tensor
	numbers []float64
	whole   bool

	isSequence bool
	sequence   []*tensor
}

func view(value int, dims, strides []int) *tensor {
	return &tensor{computed: true, value: value, dims: dims, strides: strides}
}

// of is the same view of another value.
func (x *tensor) of(value int) *tensor { return view(value, x.dims, x.strides) }

// laid is the view of a value whose elements go through the axes in some order, the last one fastest.
func laid(value int, dims, order []int) *tensor {
	strides, step := make([]int, len(dims)), 1
	for _, axis := range slices.Backward(order) {
		strides[axis], step = step, step*dims[axis]
	}
	return view(value, dims, strides)
}

func rowMajor(dims []int) []int { return laid(0, dims, subset.All(len(dims))).strides }

func size(dims []int) int {
	n := 1
	for _, d := range dims {
		n *= d
	}
	return n
}

// with is a copy of dims in which one is changed.
func with(dims []int, axis, n int) []int {
	dims = slices.Clone(dims)
	dims[axis] = n
	return dims
}

// runs are the fewest loops that go through some axes.
func runs(dims, strides []int) (list []graph.Run) {
	for i, d := range dims {
		switch last := len(list) - 1; {
		case d == 1:
		case last >= 0 && list[last].Step == d*strides[i]:
			list[last] = graph.Run{Count: list[last].Count * d, Step: strides[i]}
		default:
			list = append(list, graph.Run{Count: d, Step: strides[i]})
		}
	}
	return list
}

// arrange is a value of a shape that has x's elements with the axes in some order. It is x's own if that has them so.
func (n node) arrange(x *tensor, order []int, s graph.Shape) int {
	list := runs(subset.Pick(x.dims, order), subset.Pick(x.strides, order))
	if (len(list) == 0 || len(list) == 1 && list[0].Step == 1) && n.Values[x.value] == s {
		return x.value
	}
	return n.add(graph.Op{Type: graph.Rearrange, In: []int{x.value}, Runs: list}, s)
}

// layout says how a tensor lies in a value whose channels are some of its axes, and whose pixels are the others.
type layout struct {
	order []int // of the axes; the channels' are last
	shape graph.Shape
}

// layoutOf makes the marked axes the channels, and otherwise keeps x as it lies.
func (n node) layoutOf(x *tensor, channels []bool) layout {
	l := layout{shape: graph.Shape{H: 1, W: 1, C: 1}}
	var inner []int
	for _, axis := range slices.SortedStableFunc(slices.Values(subset.All(len(x.dims))), func(a, b int) int { return cmp.Compare(x.strides[b], x.strides[a]) }) {
		switch d := x.dims[axis]; {
		case channels[axis]:
			inner, l.shape.C = append(inner, axis), l.shape.C*d
		case l.shape.H == 1:
			l.order, l.shape.H = append(l.order, axis), d
		default:
			l.order, l.shape.W = append(l.order, axis), l.shape.W*d
		}
	}
	l.order = append(l.order, inner...)
	if own := n.Values[x.value]; own.C == l.shape.C && own.Len() == l.shape.Len() {
		l.shape = own
	}
	return l
}

// layoutFrom makes the channels of an axis and those that lie within it. An axis of size 1 is taken to lie around the value's own channels.
func (n node) layoutFrom(x *tensor, axis int) layout {
	step := x.strides[axis]
	if x.dims[axis] == 1 {
		step = n.Values[x.value].C
	}
	channels, strides := only(axis, len(x.dims)), with(x.strides, axis, step)
	for i, stride := range strides {
		channels[i] = channels[i] || stride < step
	}
	return n.layoutOf(view(x.value, x.dims, strides), channels)
}

// asItLies is the layout that costs no copy of x, unless x repeats elements.
func (n node) asItLies(x *tensor) layout {
	l := n.layoutOf(x, make([]bool, len(x.dims)))
	if own := n.Values[x.value]; own.Len() == l.shape.Len() {
		l.shape = own
	}
	return l
}

func (n node) lay(x *tensor, l layout) int { return n.arrange(x, l.order, l.shape) }

// only marks one axis.
func only(axis, rank int) []bool {
	marked := make([]bool, rank)
	marked[axis] = true
	return marked
}

// from marks the axes from one on.
func from(axis, rank int) []bool {
	return append(make([]bool, axis), slices.Repeat([]bool{true}, rank-axis)...)
}

var channelsLast = []int{0, 2, 3, 1}

// asMap is the value [H, W, C] of a tensor [1, C, H, W].
func (n node) asMap(x *tensor) int {
	n.require(len(x.dims) == 4 && x.dims[0] == 1, "its input has the shape %v for one image, and must have [1, C, H, W]", x.dims)
	return n.arrange(x, channelsLast, graph.Shape{H: x.dims[2], W: x.dims[3], C: x.dims[1]})
}

// planes is the tensor [1, C, H, W] of a value.
func (n node) planes(value int) *tensor {
	s := n.Values[value]
	return laid(value, []int{1, s.C, s.H, s.W}, channelsLast)
}

// reshaped is a tensor with the same elements in other dimensions.
func (n node) reshaped(x *tensor, dims []int) *tensor {
	n.require(size(n.checkDims(dims)) == size(x.dims), "a tensor of the shape %v cannot have the shape %v", x.dims, dims)
	if !x.computed {
		return &tensor{dims: dims, stored: x.stored, numbers: x.numbers, whole: x.whole}
	}
	left, strides := runs(x.dims, x.strides), make([]int, len(dims))
	for i, d := range slices.Backward(dims) {
		if d == 1 {
			continue
		}
		last := &left[len(left)-1]
		if last.Count%d != 0 { // the axis would take steps of two sizes
			copied := n.arrange(x, subset.All(len(x.dims)), graph.Shape{H: 1, W: 1, C: size(dims)})
			return view(copied, dims, rowMajor(dims))
		}
		strides[i], *last = last.Step, graph.Run{Count: last.Count / d, Step: last.Step * d}
		if last.Count == 1 {
			left = left[:len(left)-1]
		}
	}
	return view(x.value, dims, strides)
}

// restrided is a tensor that reads x with other strides, which come from steps.
func (n node) restrided(x *tensor, dims, strides []int) *tensor {
	if x.computed {
		return view(x.value, dims, strides)
	}
	return n.picked(x, dims, strides, 0)
}

// steps are the strides of a computed tensor or a constant.
func (x *tensor) steps() []int {
	if x.computed {
		return x.strides
	}
	return rowMajor(x.dims)
}

func (n node) transposed(x *tensor, order []int) *tensor {
	return n.restrided(x, subset.Pick(x.dims, order), subset.Pick(x.steps(), order))
}

// broadcast is the shape that two shapes are repeated to, as in NumPy.
func (n node) broadcast(a, b []int) []int {
	rank := max(len(a), len(b))
	dims := ranked(a, rank)
	for i, d := range ranked(b, rank) {
		n.require(d == dims[i] || d == 1 || dims[i] == 1, "the shapes %v and %v do not fit each other", a, b)
		if d != 1 {
			dims[i] = d
		}
	}
	return n.checkDims(dims)
}

// ranked is a copy of dims with ones before them.
func ranked(dims []int, rank int) []int {
	return append(slices.Repeat([]int{1}, rank-len(dims)), dims...)
}

// expanded repeats a tensor to a shape that broadcast has made of its own.
func (n node) expanded(x *tensor, dims []int) *tensor {
	if x = n.reshaped(x, ranked(x.dims, len(dims))); slices.Equal(x.dims, dims) {
		return x
	}
	n.require(!x.computed || size(dims) > 0, "the shape %v is empty", dims)
	strides := slices.Clone(x.steps())
	for i, d := range x.dims {
		if d == 1 {
			strides[i] = 0
		}
	}
	return n.restrided(x, dims, strides)
}

// unrepeated is x at a rank, with 1 for each axis along which it does not vary, and marks the other axes.
func (n node) unrepeated(x *tensor, rank int) (_ *tensor, varies []bool) {
	x = n.reshaped(x, ranked(x.dims, rank))
	for i := range x.dims {
		if x.computed && x.strides[i] == 0 {
			x = view(x.value, with(x.dims, i, 1), x.strides)
		}
		varies = append(varies, x.dims[i] > 1)
	}
	return x, varies
}
