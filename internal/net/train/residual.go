package train

import (
	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// route says where the gradient of an operation's input goes.
type route uint8

const (
	nowhere route = iota // the images, and what frozen layers make of them
	direct               // by gorgonia, to the operation that made the input
	aside                // to the input's fork
)

// operand is an input of an operation.
type operand struct {
	node  symbol
	route route
	fork  *fork
	norm  *batchNorm // that the backward pass applies again rather than keep the value; nil: it is kept
	thin  bool       // the node has what the norm is given, and the operation applies the norm
}

// fork sums the gradients of a value that has several consumers. gorgonia would add them with operations of its own
// that may write over their inputs. So only the first consumer's gradient goes through gorgonia's differentiation;
// the others leave theirs here. They are later in the forward pass, hence earlier in the backward pass, and their
// gradients are there when that of the first arrives. See also anchor.
type fork struct {
	taken bool // by the first consumer
	extra []symbol
}

// operand is value v as an input of the next operation.
func (g *tape) operand(v int) operand {
	a := &g.values[v]
	x := operand{node: a.node, route: direct, thin: a.thin && a.norm != nil}
	if !a.kept {
		x.norm = a.norm
	}
	switch {
	case a.constant:
		x.route = nowhere
	case a.fork == nil:
	case a.fork.taken:
		x.route, x.fork = aside, a.fork
	default:
		a.fork.taken = true
	}
	return x
}

// deliver takes the gradient of the operand and returns what gorgonia is to know of it.
func (o operand) deliver(grad symbol) symbol {
	switch o.route {
	case direct:
		return grad
	case aside:
		o.fork.extra = append(o.fork.extra, grad)
	}
	return nil
}

// addFork puts a fork, which costs nothing in the forward pass, after a value.
func (g *tape) addFork(a *activation, shape []int) (err error) {
	f := &fork{}
	o := g.newOp("fork", a.dst, shape...)
	o.run = func([][]float32) error { return nil }
	o.wrt = []bool{true}
	o.diff = func(_ symbols, grad symbol) (symbols, error) {
		for _, extra := range f.extra {
			sum, err := g.addGradients(grad, extra, shape)
			if err != nil {
				return nil, err
			}
			grad = sum
		}
		return symbols{grad}, nil
	}
	a.fork = f
	a.node, err = g.apply(o, a.node)
	return err
}

// addGradients adds two gradients, in the buffer of the first where nobody else reads it.
func (g *tape) addGradients(x, y symbol, shape []int) (symbol, error) {
	sum := g.memory.Reserve(product(shape), memoryOf(x))
	o := g.newOp("sum of gradients", sum, shape...)
	o.run = backend.OverValues(g.ws, sum.Size, func(in [][]float32, from, to int) {
		kernel.Add(in[0][from:to], in[1][from:to], sum.Data[from:to])
	})
	return g.apply(o, x, y)
}

// join adds activation(x + y). The activation is ReLU or ReLU6, whose gradient can be derived from its output, or none.
func (g *tape) join(l *graph.Op) error {
	x, y := g.operand(l.In[0]), g.operand(l.In[1])
	// The sum may be written over x or y: each element is read before it is written.
	sum, shape := g.output(l.Out, memoryOf(y.node), memoryOf(x.node)), g.shape(l.Out)
	act := backend.Activations[l.Act]
	o := g.newOp("join", sum, shape...)
	o.run = backend.OverValues(g.ws, sum.Size, func(in [][]float32, from, to int) {
		data := sum.Data[from:to]
		kernel.Add(in[0][from:to], in[1][from:to], data)
		if l.Act != "" {
			kernel.ActForward(act, data, data)
		}
	})
	o.wrt = []bool{x.route == direct, y.route == direct}
	var node symbol
	o.diff = func(_ symbols, grad symbol) (_ symbols, err error) {
		if l.Act != "" {
			if grad, err = g.joinGradient(l, node, grad); err != nil {
				return nil, err
			}
		}
		return symbols{x.deliver(grad), y.deliver(grad)}, nil
	}
	var err error
	if node, err = g.apply(o, x.node, y.node); err != nil {
		return err
	}
	return g.produce(l.Out, node)
}

// joinGradient is the gradient before the activation: of both summands.
func (g *tape) joinGradient(l *graph.Op, output, grad symbol) (symbol, error) {
	shape := g.shape(l.Out)
	dx := g.memory.Reserve(product(shape), memoryOf(grad))
	act := backend.Activations[l.Act]
	o := g.newOp("join gradient", dx, shape...)
	o.run = backend.OverValues(g.ws, dx.Size, func(in [][]float32, from, to int) {
		kernel.ActBackward(act, in[0][from:to], in[1][from:to], dx.Data[from:to])
	})
	return g.apply(o, output, grad)
}

// gate adds x[n,h,w,c] * s[n,c], or the product of two values of the same shape.
func (g *tape) gate(l *graph.Op) error {
	x, s := g.operand(l.In[0]), g.operand(l.In[1])
	y, shape := g.output(l.Out, memoryOf(x.node)), g.shape(l.Out)
	pixels, c := g.gated(l)
	o := g.newOp("gate", y, shape...)
	one := pixels * c
	o.run = backend.OverRows(g.ws, g.batch, one, func(in [][]float32, from, to int) {
		kernel.ScaleChannels(to-from, pixels, c, in[0][from*one:], in[1][from*c:], y.Data[from*one:])
	})
	o.wrt = []bool{x.route == direct, s.route == direct}
	o.diff = func(inputs symbols, grad symbol) (symbols, error) {
		dx, ds, err := g.gateGradient(l, inputs, grad)
		if err != nil {
			return nil, err
		}
		return symbols{x.deliver(dx), s.deliver(ds)}, nil
	}
	if excited := g.values[l.In[0]].excited; excited != nil {
		excited.excite(o, s)
	}
	n, err := g.apply(o, x.node, s.node)
	if err != nil {
		return err
	}
	return g.produce(l.Out, n)
}

// gated returns how many values each factor of a gate applies to, and how many factors an image has.
func (g *tape) gated(l *graph.Op) (pixels, factors int) {
	factors = g.net.Values[l.In[1]].Len()
	return g.net.Values[l.Out].Len() / factors, factors
}

// gateGradient makes one operation that computes both gradients and a second that hands on that of s: an operation has
// one output.
func (g *tape) gateGradient(l *graph.Op, inputs symbols, grad symbol) (dx, ds symbol, err error) {
	shape := g.shape(l.Out)
	pixels, c := g.gated(l)
	toX, toS := g.memory.Reserve(product(shape), memoryOf(grad)), g.memory.Reserve(g.batch*c)
	o := g.newOp("gate gradient", toX, shape...)
	one := pixels * c
	o.run = backend.OverRows(g.ws, g.batch, one, func(in [][]float32, from, to int) {
		kernel.ScaleChannelsBackward(to-from, pixels, c, in[0][from*one:], in[1][from*c:], in[2][from*one:], toX.Data[from*one:],
			toS.Data[from*c:])
	})
	toS.Touch(o.id)
	if dx, err = g.apply(o, inputs[0], inputs[1], grad); err != nil {
		return nil, nil, err
	}
	o = g.newOp("gate scale gradient", toS, g.shape(l.In[1])...)
	o.run = func([][]float32) error { return nil }
	if ds, err = g.apply(o, dx); err != nil {
		return nil, nil, err
	}
	return dx, ds, nil
}
