package train

import (
	"cmp"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// batchNorm is what a batch norm's forward pass leaves for its backward pass. If the layer has no Norm, its bias and activation stand in for one.
type batchNorm struct {
	layer        *graph.Op
	rows, c      int
	mean, invStd []float32
	act          kernel.Activation
	slopes       *graph.Param   // of a PReLU
	params       []*graph.Param // scale and shift, or what it has of bias and slopes

	before     symbol         // what it is given
	thin       bool           // the layer that reads its output applies it
	fused      bool           // the convolution before it makes the gradient of its own output
	sandwiched bool           // a sandwich applies it, forward and backward
	moments    kernel.Moments // of what it is given
	norm       kernel.Norm
	sums       kernel.NormGradient
}

func (g *tape) newBatchNorm(l *graph.Op) *batchNorm {
	v, last := g.net.Values[l.Out], cmp.Or(g.values[l.Out].applies, l)
	b := &batchNorm{layer: l, rows: g.batch * v.H * v.W, c: v.C}
	b.act, _ = activationOf(last) // Check knows it
	if l.Norm != nil {
		b.params, b.mean, b.invStd = []*graph.Param{l.Norm.Scale, l.Norm.Shift}, make([]float32, v.C), make([]float32, v.C)
	} else if l.Bias != nil {
		b.params = []*graph.Param{l.Bias}
	}
	if last.Type == graph.PReLU {
		b.slopes, b.params = last.Weight, append(b.params, last.Weight)
	}
	return b
}

func activationOf(l *graph.Op) (act kernel.Activation, known bool) {
	switch {
	case l.Type == graph.PReLU:
		return kernel.Leaky, true
	case l.Type == graph.Activate && l.Act == graph.SiLU:
		return kernel.SiLU, true
	}
	act, known = backend.Activations[l.Act]
	return act, known
}

// absorb lets a convolution apply the activation that follows it, and reports whether it can.
func (g *tape) absorb(l, next *graph.Op) bool {
	if !l.Filters() || l.Type == graph.Linear || l.Norm != nil && next.Act != graph.SiLU || l.Act != "" ||
		next.Type != graph.PReLU && next.Type != graph.Activate || next.In[0] != l.Out || g.values[l.Out].uses > 1 {
		return false
	}
	l.Out, g.values[next.Out].applies = next.Out, next
	return true
}

// activate adds an activation that no convolution applies.
func (g *tape) activate(l *graph.Op) error {
	x, b := g.operand(l.In[0]), g.newBatchNorm(l)
	if b.before = x.node; l.In[0] == 0 { // the images have no planned memory to share
		g.values[l.Out].thin = false
	}
	return g.norm(b, x)
}

// applyWith adds an operation of one input and some parameters.
func (g *tape) applyWith(o *op, x operand, params ...*graph.Param) (symbol, error) {
	children := symbols{x.node}
	o.wrt = []bool{x.route == direct}
	for _, p := range params {
		children, o.wrt = append(children, g.param(p)), append(o.wrt, true)
	}
	return g.apply(o, children...)
}

// norm adds batch norm with the batch's statistics, or frozen ones, fused with the activation. A thin one takes the statistics only: its
// node has what it was given.
func (g *tape) norm(b *batchNorm, x operand) error {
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
		g.statistics(b)
		if b.thin {
			return nil
		}
		return apply(in)
	}
	o.diff = func(inputs symbols, grad symbol) (symbols, error) {
		gradients, err := g.normGradient(b, inputs, grad)
		if err == nil {
			gradients[0] = x.deliver(gradients[0])
		}
		return gradients, err
	}
	n, err := g.applyWith(o, x, b.params...)
	if err != nil {
		return err
	}
	return g.produce(l.Out, n)
}

// statistics makes a norm ready to be applied, and hands on its statistics.
func (g *tape) statistics(b *batchNorm) {
	n, act, params := b.layer.Norm, b.act, g.train.state.Params
	if n == nil {
		b.norm.Bias(b.c, partOf(b.layer.Bias, params), partOf(b.slopes, params), act)
		return
	}
	gamma, beta := n.Scale.Of(params), n.Shift.Of(params)
	if running, variance := g.train.state.Buffers, g.statistic(n.Variance); g.train.config.FreezeNorms {
		copy(b.mean, n.Mean.Of(running))
		copy(variance, n.Variance.Of(running))
		b.norm.Fix(gamma, beta, b.mean, variance, n.Epsilon, act, b.invStd)
	} else {
		b.moments.Norm(gamma, beta, n.Epsilon, act, b.mean, b.invStd, variance, &b.norm)
	}
	copy(g.statistic(n.Mean), b.mean)
}

// partOf is a parameter's part of a flat vector, or nil without the parameter.
func partOf(p *graph.Param, flat []float32) []float32 {
	if p == nil {
		return nil
	}
	return p.Of(flat)
}

// finish turns a norm's sums into the gradients of its parameters.
func (g *tape) finish(b *batchNorm) {
	switch n, c := b.layer.Norm, &g.train.config; {
	case n == nil:
		b.sums.FinishBias(partOf(b.layer.Bias, c.Gradients), partOf(b.slopes, c.Gradients))
	case c.FreezeNorms:
		b.sums.FinishFixed(b.invStd, g.gradientOf(n.Scale), g.gradientOf(n.Shift))
	default:
		b.sums.Finish(b.invStd, g.gradientOf(n.Scale), g.gradientOf(n.Shift))
	}
}

// normGradient makes one operation that computes all three gradients, and one for each parameter that hands on its
// gradient: an operation has one output. It reads the convolution's output, not the norm's. What it hands to a fused
// convolution is the gradient of what the norm gives its activation.
func (g *tape) normGradient(b *batchNorm, inputs symbols, grad symbol) (symbols, error) {
	l, shape := b.layer, g.shape(b.layer.Out)
	dz := memoryOf(grad)
	if !b.fused && l.Norm != nil || !b.thin && b.act != kernel.Identity {
		dz = g.memory.Reserve(product(shape), dz)
	}
	o := g.newOp("batch norm gradient", dz, shape...)
	apply := backend.OverRows(g.ws, b.rows, b.c, func(_ [][]float32, from, to int) { b.sums.ApplyRows(from, to-from, dz.Data[from*b.c:]) })
	o.run = func(in [][]float32) error {
		z, dy := in[0], in[1]
		switch {
		case b.thin:
		case b.act == kernel.Identity:
			b.sums.Gather(&b.norm, z, dy, dy, g.ws)
		default:
			b.sums.Gather(&b.norm, z, dy, dz.Data, g.ws)
		}
		g.finish(b)
		if b.fused || b.sandwiched || l.Norm == nil {
			return nil
		}
		return apply(in)
	}
	node, err := g.apply(o, inputs[0], grad)
	if err != nil {
		return nil, err
	}
	return g.handOn(node, b.params...)
}
