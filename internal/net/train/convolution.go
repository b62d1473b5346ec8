package train

import (
	"fmt"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// convolution is a dense or a depthwise convolution of a whole batch.
type convolution struct {
	kernel.Conv
	depthwise bool
	winograd  bool // in training
	ws        *kernel.Workspace
}

// winogradChannels is the number of channels from which on Winograd's algorithm is faster, as measured.
const winogradChannels = 8

func (g *tape) convolution(l *graph.Op) convolution {
	one, depthwise := backend.Geometry(g.net, l, 1), l.Type == graph.Depthwise
	return convolution{backend.Geometry(g.net, l, g.batch), depthwise, l.Winograd && !depthwise && one.WinogradTrains() && one.C >= winogradChannels, g.ws}
}

// forwardThrough reads x through a norm, which may be nil, and gathers the moments of y.
func (c convolution) forwardThrough(x []float32, in *kernel.Norm, w, y []float32, m *kernel.Moments) {
	switch {
	case c.depthwise:
		kernel.DepthwiseForwardNorm(c.Conv, x, in, w, y, m, c.ws)
	case c.winograd:
		kernel.WinogradForwardNorm(c.Conv, x, in, w, y, m, c.ws)
	default:
		kernel.ConvForwardNorm(c.Conv, x, in, w, y, m, c.ws)
	}
}

func (c convolution) backwardData(dy, w, dx []float32) {
	switch {
	case c.depthwise:
		kernel.DepthwiseBackwardData(c.Conv, dy, w, dx, c.ws)
	case c.winograd:
		kernel.WinogradBackwardData(c.Conv, dy, w, dx, c.ws)
	default:
		kernel.ConvBackwardData(c.Conv, dy, w, dx, c.ws)
	}
}

// backwardThrough is backwardData where the input was x behind a norm: it continues to what the norm gives its activation,
// and gathers that.
func (c convolution) backwardThrough(dy, w []float32, in *kernel.Norm, x, dz []float32, s *kernel.NormGradient) {
	switch {
	case c.depthwise:
		kernel.DepthwiseBackwardDataNorm(c.Conv, dy, w, in, x, dz, s, c.ws)
	case c.winograd:
		kernel.WinogradBackwardDataNorm(c.Conv, dy, w, in, x, dz, s, c.ws)
	default:
		kernel.ConvBackwardDataNorm(c.Conv, dy, w, in, x, dz, s, c.ws)
	}
}

// backwardWeights reads x through a norm, which may be nil.
func (c convolution) backwardWeights(x []float32, in *kernel.Norm, dy, dw []float32) {
	switch {
	case c.depthwise:
		kernel.DepthwiseBackwardWeightsNorm(c.Conv, x, in, dy, dw, c.ws)
	case c.winograd:
		kernel.WinogradBackwardWeightsNorm(c.Conv, x, in, dy, dw, c.ws)
	default:
		kernel.ConvBackwardWeightsNorm(c.Conv, x, in, dy, dw, c.ws)
	}
}

// backward computes both gradients at once.
func (c convolution) backward(b *kernel.Backward) {
	if c.depthwise {
		kernel.DepthwiseBackward(c.Conv, b, c.ws)
	} else {
		kernel.ConvBackward(c.Conv, b, c.ws)
	}
}

// convNorm adds a convolution and, as a second operation, its batch norm with activation.
func (g *tape) convNorm(l *graph.Op) error {
	v := g.net.Values[l.Out]
	rows := g.batch * v.H * v.W
	if rows < 2 {
		return fmt.Errorf("nn: %s: batch statistics need at least 2 values a channel, there is %d: "+
			"use a larger batch or larger images", l.Norm.Scale.Name, rows)
	}
	x, b := g.operand(l.In[0]), newBatchNorm(l, rows)
	conv, shape := g.convolution(l), g.shape(l.Out)
	if g.train.config.FreezeNorms && !g.frozen && x.thin && conv.depthwise && conv.Sandwiches() {
		return g.sandwich(b, x)
	}
	z := g.output(l.Out)
	b.fused = x.route != nowhere && conv.Fused(conv.depthwise) && (x.thin || !conv.depthwise)
	var in *kernel.Norm
	if x.thin {
		in = &x.norm.norm
	}
	moments := &b.moments
	if g.train.config.FreezeNorms {
		moments = nil
	}
	o := g.newOp("convolution", z, shape...)
	o.run = func(children [][]float32) error {
		conv.forwardThrough(children[0], in, children[1], z.Data, moments)
		return nil
	}
	o.wrt = []bool{x.route == direct, true}
	o.diff = func(inputs symbols, grad symbol) (symbols, error) {
		return g.convGradient(b, x, inputs, grad)
	}
	var err error
	if b.before, err = g.apply(o, x.node, g.param(l.Weight)); err != nil {
		return err
	}
	return g.norm(b)
}

// convGradient makes dW and dX, in one operation where the kernels can, and no dX where the input needs none. Where a
// batch norm made the input, dW applies it again to what the norm was given, so that only this lives until the backward
// pass; dX continues through a norm that the convolution has applied.
func (g *tape) convGradient(b *batchNorm, x operand, inputs symbols, grad symbol) (symbols, error) {
	l, from, norm := b.layer, inputs[0], (*kernel.Norm)(nil)
	if x.norm != nil {
		from, norm = x.norm.before, &x.norm.norm
	}
	if b.fused {
		return g.fusedGradient(b, x, from, norm, inputs[1], grad)
	}
	conv := g.convolution(l)
	dw, err := g.gradient(l.Weight, func(in [][]float32, dst []float32) {
		conv.backwardWeights(in[0], norm, in[1], dst)
	}, from, grad)
	if err != nil || x.route == nowhere {
		return symbols{nil, dw}, err
	}
	shape := g.shape(l.In[0])
	dx := g.memory.Reserve(product(shape))
	o := g.newOp("convolution gradient", dx, shape...)
	o.run = func(in [][]float32) error {
		if x.thin {
			conv.backwardThrough(in[0], in[1], norm, in[2], dx.Data, &x.norm.sums)
		} else {
			conv.backwardData(in[0], in[1], dx.Data)
		}
		return nil
	}
	children := symbols{grad, inputs[1]}
	if x.thin {
		children = append(children, from)
	}
	node, err := g.apply(o, children...)
	if err != nil {
		return nil, err
	}
	return symbols{x.deliver(node), dw}, nil
}

// fusedGradient makes one operation for both gradients, and one that hands on that of the weights: an operation has one
// output. The gradient of the convolution's output is made as it reads that of what the norm gave its activation, grad.
func (g *tape) fusedGradient(
	b *batchNorm, x operand, from symbol, norm *kernel.Norm, weights, grad symbol,
) (symbols, error) {
	l, conv, shape := b.layer, g.convolution(b.layer), g.shape(b.layer.In[0])
	over := []*backend.Memory{memoryOf(grad), memoryOf(b.before)}
	if b.sandwiched { // grad is read where it is, while dx is written
		over = over[1:]
	}
	dx := g.memory.Reserve(product(shape), over...)
	pass := &kernel.Backward{After: &b.sums, In: norm, DW: g.gradientOf(l.Weight)}
	if x.thin {
		pass.S = &x.norm.sums
	}
	o := g.newOp("convolution gradients", dx, shape...)
	o.run = func(in [][]float32) error {
		pass.X, pass.W, pass.DX = in[0], in[1], dx.Data
		conv.backward(pass)
		return nil
	}
	node, err := g.apply(o, from, weights, b.before, grad)
	if err != nil {
		return nil, err
	}
	gradients, err := g.handOn(node, l.Weight)
	if err != nil {
		return nil, err
	}
	return symbols{x.deliver(node), gradients[1]}, nil
}

// batchNorm is what a batch norm's forward pass leaves for its backward pass.
type batchNorm struct {
	layer        *graph.Op
	rows, c      int
	mean, invStd []float32

	before     symbol         // what it is given
	thin       bool           // the layer that reads its output applies it
	fused      bool           // the convolution before it makes the gradient of its own output
	sandwiched bool           // a sandwich applies it, forward and backward
	moments    kernel.Moments // of what it is given
	norm       kernel.Norm
	sums       kernel.NormGradient
}

func newBatchNorm(l *graph.Op, rows int) *batchNorm {
	c := l.Norm.Scale.Len
	return &batchNorm{layer: l, rows: rows, c: c, mean: make([]float32, c), invStd: make([]float32, c)}
}

// norm adds batch norm with the batch's statistics, or frozen ones, fused with the activation. A thin one takes the statistics only: its
// node has what it was given.
func (g *tape) norm(b *batchNorm) error {
	l, a := b.layer, &g.values[b.layer.Out]
	a.norm, b.thin = b, a.thin
	y := memoryOf(b.before)
	if !b.thin {
		y = g.output(l.Out)
	}
	o := g.newOp("batch norm", y, g.shape(l.Out)...)
	apply := backend.OverRows(g.ws, b.rows, b.c, func(in [][]float32, from, to int) {
		b.norm.Apply(in[0][from*b.c:to*b.c], y.Data[from*b.c:to*b.c])
	})
	o.run = func(in [][]float32) error {
		g.statistics(b, in[1], in[2])
		if b.thin {
			return nil
		}
		return apply(in)
	}
	o.wrt = []bool{true, true, true}
	o.diff = func(inputs symbols, grad symbol) (symbols, error) {
		return g.normGradient(b, inputs, grad)
	}
	n, err := g.apply(o, b.before, g.param(l.Norm.Scale), g.param(l.Norm.Shift))
	if err != nil {
		return err
	}
	return g.produce(l.Out, n)
}

// statistics makes a norm ready to be applied, and hands on its statistics.
func (g *tape) statistics(b *batchNorm, gamma, beta []float32) {
	n, act := b.layer.Norm, backend.Activations[b.layer.Act]
	if running, variance := g.train.state.Buffers, g.statistic(n.Variance); g.train.config.FreezeNorms {
		copy(b.mean, n.Mean.Of(running))
		copy(variance, n.Variance.Of(running))
		b.norm.Fix(gamma, beta, b.mean, variance, n.Epsilon, act, b.invStd)
	} else {
		b.moments.Norm(gamma, beta, n.Epsilon, act, b.mean, b.invStd, variance, &b.norm)
	}
	copy(g.statistic(n.Mean), b.mean)
}

// normGradient makes one operation that computes all three gradients, and one for each parameter that hands on its
// gradient: an operation has one output. It reads the convolution's output, not the norm's. What it hands to a fused
// convolution is the gradient of what the norm gives its activation.
func (g *tape) normGradient(b *batchNorm, inputs symbols, grad symbol) (symbols, error) {
	l, shape := b.layer, g.shape(b.layer.Out)
	toGamma, toBeta := g.gradientOf(l.Norm.Scale), g.gradientOf(l.Norm.Shift)
	dz := memoryOf(grad)
	if !b.fused || !b.thin && l.Act != "" {
		dz = g.memory.Reserve(product(shape), dz)
	}
	o := g.newOp("batch norm gradient", dz, shape...)
	apply := backend.OverRows(g.ws, b.rows, b.c, func(_ [][]float32, from, to int) { b.sums.ApplyRows(from, to-from, dz.Data[from*b.c:]) })
	o.run = func(in [][]float32) error {
		z, dy := in[0], in[1]
		switch {
		case b.thin:
		case l.Act == "":
			b.sums.Gather(&b.norm, z, dy, dy, g.ws)
		default:
			b.sums.Gather(&b.norm, z, dy, dz.Data, g.ws)
		}
		if g.train.config.FreezeNorms {
			b.sums.FinishFixed(b.invStd, toGamma, toBeta)
		} else {
			b.sums.Finish(b.invStd, toGamma, toBeta)
		}
		if b.fused || b.sandwiched {
			return nil
		}
		return apply(in)
	}
	node, err := g.apply(o, inputs[0], grad)
	if err != nil {
		return nil, err
	}
	return g.handOn(node, l.Norm.Scale, l.Norm.Shift)
}
