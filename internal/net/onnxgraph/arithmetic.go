package onnxgraph

import (
	"math"

	"pupil/internal/net/graph"
)

// unary adds an operation that treats each element alone.
func (n node) unary(x *tensor, o graph.Op) *tensor {
	o.In = []int{x.value}
	return x.of(n.add(o, n.Values[x.value]))
}

func (n node) activated(x *tensor, act graph.Activation) *tensor {
	return n.unary(x, graph.Op{Type: graph.Activate, Act: act})
}

// uniform is a weight with the same number for each channel of x's value.
func (n node) uniform(x *tensor, v float64) *graph.Param {
	n.spend(n.Values[x.value].C)
	return vector(v, n.Values[x.value].C)
}

// rescaled is x scale + shift.
func (n node) rescaled(x *tensor, scale, shift float64) *tensor {
	if scale == 1 && shift == 0 {
		return x
	}
	return n.unary(x, graph.Op{Type: graph.Rescale, Weight: n.uniform(x, scale), Bias: n.uniform(x, shift)})
}

// byChannel broadcasts x and a constant, so that the constant has one number for each channel of x's value.
func (n node) byChannel(x, c *tensor) (*tensor, *graph.Param) {
	dims := n.broadcast(x.dims, c.dims)
	if x = n.expanded(x, dims); size(c.dims) == 1 {
		return x, n.uniform(x, n.numbers(c)[0])
	}
	c, varies := n.unrepeated(c, len(dims))
	l := n.layoutOf(x, varies)
	return laid(n.lay(x, l), dims, l.order), weight(n.floats(n.transposed(c, l.order)), l.shape.C)
}

// paired adds an operation on two tensors, element by element.
func (n node) paired(kind graph.Type, a, b *tensor) *tensor {
	dims := n.broadcast(a.dims, b.dims)
	a, b = n.expanded(a, dims), n.expanded(b, dims)
	l := n.asItLies(a)
	if n.Values[a.value].Len() < size(dims) {
		l = n.asItLies(b)
	}
	return laid(n.add(graph.Op{Type: kind, In: []int{n.lay(a, l), n.lay(b, l)}}, l.shape), dims, l.order)
}

func (n node) sum(a, b *tensor) *tensor {
	switch {
	case !a.computed && !b.computed:
		return n.folded(a, b, func(a, b float64) float64 { return a + b })
	case !a.computed:
		return n.sum(b, a)
	case !b.computed:
		x, shift := n.byChannel(a, b)
		return n.unary(x, graph.Op{Type: graph.Rescale, Weight: n.uniform(x, 1), Bias: shift})
	}
	return n.paired(graph.Add, a, b)
}

func (n node) product(a, b *tensor) *tensor {
	switch {
	case !a.computed && !b.computed:
		return n.folded(a, b, func(a, b float64) float64 { return a * b })
	case !a.computed || b.computed && n.Values[a.value].Len() < n.Values[b.value].Len():
		return n.product(b, a)
	case !b.computed:
		x, scale := n.byChannel(a, b)
		return n.unary(x, graph.Op{Type: graph.Rescale, Weight: scale, Bias: n.uniform(x, 0)})
	}
	dims := n.broadcast(a.dims, b.dims)
	gate, varies := n.unrepeated(b, len(dims))
	if size(gate.dims) == size(dims) {
		return n.paired(graph.Product, a, b)
	}
	a = n.expanded(a, dims)
	l := n.layoutOf(a, varies)
	in := []int{n.lay(a, l), n.arrange(gate, l.order, graph.Shape{H: 1, W: 1, C: l.shape.C})}
	return laid(n.add(graph.Op{Type: graph.Scale, In: in}, l.shape), dims, l.order)
}

func (n node) multiply() *tensor {
	if x, ok := n.spelledGELU(); ok {
		return n.activated(x, graph.GELU)
	}
	a, b := n.in(0), n.in(1)
	for _, pair := range [][2]*tensor{{a, b}, {b, a}} {
		if act := n.gated(pair[0], pair[1]); act != "" {
			return n.activated(pair[0], act)
		}
	}
	return n.product(a, b)
}

func (n node) divide() *tensor {
	if x, ok := n.spelledLayerNorm(); ok {
		return x
	}
	a, b := n.in(0), n.in(1)
	if !a.computed && !b.computed {
		return n.folded(a, b, func(a, b float64) float64 { return a / b })
	}
	return n.product(a, n.inverse(b))
}

func (n node) negated(x *tensor) *tensor {
	if !x.computed {
		return n.mapped(x, x.whole, func(v float64) float64 { return -v })
	}
	return n.rescaled(x, -1, 0)
}

func (n node) inverse(x *tensor) *tensor {
	if !x.computed {
		return n.mapped(x, false, func(v float64) float64 { return 1 / v })
	}
	return n.unary(x, graph.Op{Type: graph.Inverse})
}

func (n node) squareRoot(x *tensor) *tensor {
	if !x.computed {
		return n.mapped(x, false, math.Sqrt)
	}
	return n.unary(x, graph.Op{Type: graph.Root})
}

func (n node) power() *tensor {
	x, exponent := n.in(0), n.scalar(1, "", 0)
	x = n.expanded(x, n.broadcast(x.dims, n.constant(1).dims))
	switch exponent {
	case 0.5:
		return n.squareRoot(x)
	case 1:
		return x
	case 2:
		return n.product(x, x)
	}
	n.require(x.computed && exponent != 0, "the exponent %v is not supported here", exponent)
	return n.unary(x, graph.Op{Type: graph.Power, Exponent: float32(exponent)})
}

func (n node) absolute(x *tensor) *tensor {
	if !x.computed {
		return n.mapped(x, x.whole, math.Abs)
	}
	return n.unary(x, graph.Op{Type: graph.PReLU, Weight: n.uniform(x, -1)})
}

// extreme translates Max and Min of two constants, or of any tensor and a single number.
func (n node) extreme() *tensor {
	n.require(len(n.In) == 2, "only two inputs are supported")
	x, bound, choose := n.in(0), n.in(1), math.Max
	if n.Operator == "Min" {
		choose = math.Min
	}
	if bound.computed {
		x, bound = bound, x
	}
	if !x.computed {
		return n.folded(x, bound, choose)
	}
	n.require(!bound.computed && size(bound.dims) == 1, "one of its inputs must be a single number")
	v := n.numbers(bound)[0]
	return n.clipped(n.expanded(x, n.broadcast(x.dims, bound.dims)), choose(v, -math.MaxFloat32), choose(v, math.MaxFloat32))
}

func (n node) clip() *tensor {
	return n.clipped(n.in(0), n.scalar(1, "min", -math.MaxFloat32), n.scalar(2, "max", math.MaxFloat32))
}

func (n node) clipped(x *tensor, low, high float64) *tensor {
	switch {
	case !x.computed:
		return n.mapped(x, x.whole, func(v float64) float64 { return min(max(v, low), high) })
	case low == 0 && high == 6:
		return n.activated(x, graph.ReLU6)
	case low == 0 && high >= math.MaxFloat32:
		return n.activated(x, graph.ReLU)
	}
	return n.unary(x, graph.Op{Type: graph.Clamp, Bounds: [2]float32{float32(low), float32(high)}})
}

// hardSigmoid is Pupil's, ReLU6(v+3) / 6, of v = 6 (alpha x + beta) - 3.
func (n node) hardSigmoid() *tensor {
	scale, shift := 6*n.real("alpha", 0.2), float64(6*n.real("beta", 0.5))-3
	if near(scale, 1) {
		scale = 1
	}
	return n.activated(n.rescaled(n.computed(0), scale, shift), graph.HardSigmoid)
}

func (n node) gelu() *tensor {
	if n.text("approximate", "none") == "tanh" {
		return n.activated(n.computed(0), graph.GELUTanh)
	}
	return n.activated(n.computed(0), graph.GELU)
}

func (n node) prelu() *tensor {
	x, slopes := n.byChannel(n.computed(0), n.constant(1))
	return n.unary(x, graph.Op{Type: graph.PReLU, Weight: slopes})
}

func (n node) leakyReLU() *tensor {
	x := n.computed(0)
	return n.unary(x, graph.Op{Type: graph.PReLU, Weight: n.uniform(x, n.real("alpha", 0.01))})
}

func (n node) dropout() *tensor {
	n.require(n.scalar(2, "", 0) == 0, inTraining)
	return n.in(0)
}

const inTraining = "it is in training mode; export the network after eval()"

// across adds an operation that treats some axes of x as the channels of a pixel.
func (n node) across(x *tensor, axes []bool, o func(channels int) graph.Op) *tensor {
	l := n.layoutOf(x, axes)
	n.spend(l.shape.C)
	return n.unary(laid(n.lay(x, l), x.dims, l.order), o(l.shape.C))
}

func (n node) softmax() *tensor {
	x, softmax := n.computed(0), func(int) graph.Op { return graph.Op{Type: graph.Softmax} }
	rank := len(x.dims)
	if n.file.Opset < 13 {
		return n.across(x, from(n.axis(n.integer("axis", 1), rank), rank), softmax)
	}
	return n.across(x, only(n.axis(n.integer("axis", -1), rank), rank), softmax)
}

// normalised has the mean 0 and the variance 1 over some axes.
func (n node) normalised(x *tensor, axes []bool, epsilon float64) *tensor {
	return n.across(x, axes, func(channels int) graph.Op {
		return graph.Op{Type: graph.ChannelNorm, Weight: vector(1, channels), Bias: vector(0, channels), Epsilon: float32(epsilon)}
	})
}

func (n node) layerNorm() *tensor {
	x := n.computed(0)
	x = n.product(n.normalised(x, from(n.axis(n.integer("axis", -1), len(x.dims)), len(x.dims)), n.real("epsilon", 1e-5)), n.constant(1))
	if n.has(2) {
		return n.sum(x, n.constant(2))
	}
	return x
}

func (n node) batchNorm() *tensor {
	n.require(n.integer("training_mode", 0) == 0 && len(n.Out) == 1, inTraining)
	x := n.computed(0)
	channels := x.dims[n.axis(1, len(x.dims))]
	var tensors [4][]float64 // scale, shift, mean, variance
	for i := range tensors {
		tensors[i] = n.numbers(n.constant(i + 1))
		n.require(len(tensors[i]) == channels, "input %d has %d numbers for %d channels", i+1, len(tensors[i]), channels)
	}
	scale, shift, epsilon := vector(0, channels), vector(0, channels), n.real("epsilon", 1e-5)
	for c := range channels {
		factor := tensors[0][c] / math.Sqrt(tensors[3][c]+epsilon)
		scale.Data[c], shift.Data[c] = float32(factor), float32(tensors[1][c]-float64(tensors[2][c]*factor))
	}
	return n.across(x, only(1, len(x.dims)), func(int) graph.Op { return graph.Op{Type: graph.Rescale, Weight: scale, Bias: shift} })
}
