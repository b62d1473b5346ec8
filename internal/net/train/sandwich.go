package train

import (
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// sandwich is a depthwise convolution between two norms with frozen statistics. One operation computes all three, and one their gradients.
//
// Where squeeze-and-excitation follows, the first also takes the means, and the second also applies the gates and spreads the gradient of the
// means. The operations of the block then only leave their symbols here, so that the wide gradient is read twice and never written.
type sandwich struct {
	kernel.Sandwich
	tape  *tape
	after *batchNorm
	x     operand

	kept, means       *backend.Memory // Z, or Y if that will do; the means, or nil
	gates, dy, dMeans symbol
}

// sandwichPays reports whether a depthwise layer is to be a sandwich. Bands are faster on large maps, as measured with MobileFaceNet, unless
// squeeze-and-excitation follows. Layers with norms keep the bits that they have had.
func (g *tape) sandwichPays(l *graph.Op) bool {
	const largeSide = 20
	c := g.convolution(l)
	return l.Norm != nil || c.H < largeSide || !c.Fused(true) || !g.values[l.Out].thin
}

// sandwich adds the convolution before a norm, which reads the thin x.
func (g *tape) sandwich(b *batchNorm, x operand) error {
	l, a := b.layer, &g.values[b.layer.Out]
	s := &sandwich{tape: g, after: b, x: x}
	s.Depthwise, s.Before, s.After = g.convolution(l).Conv, &x.norm.norm, &b.norm
	x.norm.sandwiched = true
	y := g.output(l.Out)
	o := g.newOp("sandwich", y, g.shape(l.Out)...)
	if a.uses == 2 && slices.Equal(a.readers, []graph.Type{graph.Mean, graph.Scale}) {
		a.excited, a.uses = s, 1 // the means' operation delivers the only gradient, so there is no fork
		s.means = g.memory.Reserve(g.batch * s.Depthwise.C)
		s.means.Touch(o.id)
	}
	s.kept = y
	if a.excited != nil || !b.act.Clamps() {
		s.kept = g.output(l.Out)
		s.kept.Touch(o.id)
	}
	g.whenReady(0, func() {
		s.Y = y.Data
		if s.kept != y {
			s.Z = s.kept.Data
		}
		if s.means != nil {
			s.Means = s.means.Data
		}
	})
	o.run = func(in [][]float32) error {
		g.statistics(b)
		s.X, s.Filters = in[0], in[1]
		s.Forward(g.ws)
		return nil
	}
	o.diff = s.gradient
	n, err := g.applyWith(o, x, s.params()...)
	if err != nil {
		return err
	}
	return g.produce(l.Out, n)
}

func (s *sandwich) params() []*graph.Param {
	return append([]*graph.Param{s.after.layer.Weight}, s.after.params...)
}

// gradient makes the operation that computes all gradients.
func (s *sandwich) gradient(inputs symbols, grad symbol) (symbols, error) {
	g, l, shape := s.tape, s.after.layer, s.tape.shape(s.after.layer.In[0])
	if s.x.route == nowhere {
		shape = []int{1} // an operation needs an output
	}
	dx := g.memory.Reserve(product(shape), memoryOf(grad))
	o := g.newOp("sandwich gradients", dx, shape...)
	s.kept.Touch(o.id)
	d := &kernel.SandwichGradients{DFilters: g.gradientOf(l.Weight), Before: &s.x.norm.sums, After: &s.after.sums}
	children := symbols{inputs[0], grad}
	if s.gates != nil {
		children = append(children, s.gates, s.dMeans)
	}
	o.run = func(in [][]float32) error {
		d.DY = in[1]
		if s.gates != nil {
			d.Gates, d.DMeans = in[2], in[3]
		}
		if s.x.route != nowhere {
			d.DX = dx.Data
		}
		s.Backward(d, g.ws)
		g.finish(s.after)
		return nil
	}
	node, err := g.apply(o, children...)
	if err != nil {
		return nil, err
	}
	gradients, err := g.handOn(node, s.params()...)
	if err != nil {
		return nil, err
	}
	gradients[0] = s.x.deliver(node)
	return gradients, nil
}

// squeeze adds the mean over the sandwich's pixels, which it has computed already.
func (s *sandwich) squeeze(l *graph.Op) error {
	g := s.tape
	o := g.newOp("means", s.means, g.shape(l.Out)...)
	o.run = func([][]float32) error { return nil }
	o.wrt = []bool{true}
	o.diff = func(_ symbols, grad symbol) (symbols, error) {
		s.dMeans = grad
		return symbols{s.dy}, nil
	}
	n, err := g.apply(o, g.values[l.In[0]].node)
	if err != nil {
		return err
	}
	return g.produce(l.Out, n)
}

// excite replaces the backward pass of the operation that multiplies the sandwich's output by gates.
func (s *sandwich) excite(gate *op, gates operand) {
	g, c := s.tape, s.Depthwise.C
	gate.wrt[0] = false
	gate.diff = func(inputs symbols, grad symbol) (symbols, error) {
		s.gates, s.dy = inputs[1], grad
		dGates := g.memory.Reserve(g.batch * c)
		o := g.newOp("gate gradient", dGates, g.batch, 1, 1, c)
		s.kept.Touch(o.id)
		o.run = func(in [][]float32) error {
			s.GateGradient(in[0], dGates.Data, g.ws)
			return nil
		}
		n, err := g.apply(o, grad)
		if err != nil {
			return nil, err
		}
		return symbols{nil, gates.deliver(n)}, nil
	}
}
