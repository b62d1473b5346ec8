package train

import (
	"fmt"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// convolution is a dense, depthwise or grouped convolution of a whole batch.
type convolution struct {
	kernel.Conv
	depthwise bool
	winograd  bool    // in training
	groups    *groups // nil: it is not grouped
	ws        *kernel.Workspace
}

// winogradChannels is the number of channels from which on Winograd's algorithm is faster, as measured.
const winogradChannels = 8

func (g *tape) convolution(l *graph.Op) convolution {
	c := convolution{Conv: backend.Geometry(g.net, l, g.batch), depthwise: l.Type == graph.Depthwise, ws: g.ws}
	switch {
	case l.Type == graph.Rescale:
		c.R, c.S, c.Stride, c.depthwise = 1, 1, 1, true
	case l.Type == graph.Grouped:
		c.groups = &groups{l.Weight, &g.bundle}
	case g.coversMap(l):
		c.Conv = kernel.Conv{N: c.N, H: 1, W: 1, C: c.H * c.W * c.C, K: c.K, R: 1, S: 1, Stride: 1}
	}
	c.winograd = l.Winograd && !c.depthwise && c.WinogradTrains() && c.C >= winogradChannels
	return c
}

// coversMap reports whether a convolution's window is its whole input, which makes it a linear layer.
func (g *tape) coversMap(l *graph.Op) bool {
	c := backend.Geometry(g.net, l, 1)
	return l.Type == graph.Conv && l.Norm == nil && c.R > 1 && c.R == c.H && c.S == c.W && c.Pad+c.PadEnd == 0
}

// forwardThrough reads x through a norm, which may be nil, and gathers the moments of y.
func (c convolution) forwardThrough(x []float32, in *kernel.Norm, w, y []float32, m *kernel.Moments) {
	switch {
	case c.groups != nil:
		c.groups.forward(c, x, w, y)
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
	case c.groups != nil:
		c.groups.backwardData(c, dy, w, dx)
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
	case c.groups != nil:
		c.groups.backwardWeights(c, x, dy, dw)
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

// convNorm adds a convolution and, as a second operation, its batch norm or bias with the activation.
func (g *tape) convNorm(l *graph.Op) error {
	v := g.net.Values[l.Out]
	rows := g.batch * v.H * v.W
	if rows < 2 && l.Norm != nil {
		return fmt.Errorf("nn: %s: batch statistics need at least 2 values a channel, there is %d: "+
			"use a larger batch or larger images", l.Norm.Scale.Name, rows)
	}
	x, b := g.operand(l.In[0]), g.newBatchNorm(l)
	conv, shape := g.convolution(l), g.shape(l.Out)
	if g.train.config.FreezeNorms && !g.frozen && x.thin && conv.depthwise && conv.Sandwiches() && g.sandwichPays(l) {
		return g.sandwich(b, x)
	}
	z := g.output(l.Out)
	b.fused = x.route != nowhere && conv.groups == nil && conv.Fused(conv.depthwise) && (x.thin || !conv.depthwise)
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
	return g.norm(b, operand{node: b.before, route: direct})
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
	if b.sandwiched || l.Norm == nil { // grad is read where it is, while dx is written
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
