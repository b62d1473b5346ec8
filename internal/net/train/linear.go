package train

import (
	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// linear adds activation(x W + b): x is [n, C], a row for each pixel of the output, and W is [C, K]. The activation is an operation of its own.
func (g *tape) linear(l *graph.Op) error {
	x := g.operand(l.In[0])
	y, shape := g.output(l.Out), g.shape(l.Out)
	n, c, k := product(shape[:3]), g.net.Values[l.In[0]].C, shape[3]
	cells := g.cells(l)
	o := g.newOp("linear", y, shape...)
	o.run = func(in [][]float32) error {
		cells.forward(in[0])
		kernel.Gemm(false, false, n, k, c, cells.or(in[0]), c, in[1], k, false, y.Data, k, g.ws)
		kernel.AddBias(n, k, y.Data, in[2])
		return nil
	}
	o.wrt = []bool{x.route == direct, true, true}
	o.diff = func(inputs symbols, grad symbol) (symbols, error) {
		return g.linearGradient(l, x, cells, inputs, grad)
	}
	node, err := g.apply(o, x.node, g.param(l.Weight), g.param(l.Bias))
	if err != nil {
		return err
	}
	if l.Act != "" {
		return g.activation(l, node)
	}
	return g.produce(l.Out, node)
}

// linearGradient makes db, dW and dX.
func (g *tape) linearGradient(
	l *graph.Op, x operand, cells *cells, inputs symbols, grad symbol,
) (symbols, error) {
	n, c, k := product(g.shape(l.Out)[:3]), g.net.Values[l.In[0]].C, g.net.Values[l.Out].C
	db, err := g.gradient(l.Bias, func(in [][]float32, dst []float32) { kernel.SumRows(n, k, in[0], dst) }, grad)
	if err != nil {
		return nil, err
	}
	dw, err := g.gradient(l.Weight, func(in [][]float32, dst []float32) {
		kernel.Gemm(true, false, c, k, n, cells.or(in[0]), c, in[1], k, false, dst, k, g.ws)
	}, inputs[0], grad)
	if err != nil {
		return nil, err
	}
	dx := g.memory.Reserve(product(g.shape(l.In[0])))
	o := g.newOp("linear gradient", dx, g.shape(l.In[0])...)
	o.run = func(in [][]float32) error {
		kernel.Gemm(false, true, n, c, k, in[0], k, in[1], k, false, cells.or(dx.Data), c, g.ws)
		cells.backward(dx.Data)
		return nil
	}
	node, err := g.apply(o, grad, inputs[1])
	if err != nil {
		return nil, err
	}
	return symbols{x.deliver(node), dw, db}, nil
}

// activation adds the activation of a linear layer; input is what the activation is given.
func (g *tape) activation(l *graph.Op, input symbol) error {
	y, shape := g.output(l.Out), g.shape(l.Out)
	act := backend.Activations[l.Act]
	o := g.newOp("activation", y, shape...)
	o.run = func(in [][]float32) error {
		kernel.ActForward(act, in[0], y.Data)
		return nil
	}
	o.wrt = []bool{true}
	o.diff = func(inputs symbols, grad symbol) (symbols, error) {
		dx := g.memory.Reserve(y.Size, memoryOf(grad))
		o := g.newOp("activation gradient", dx, shape...)
		o.run = func(in [][]float32) error {
			kernel.ActBackward(act, in[0], in[1], dx.Data)
			return nil
		}
		n, err := g.apply(o, inputs[0], grad)
		if err != nil {
			return nil, err
		}
		return symbols{n}, nil
	}
	n, err := g.apply(o, input)
	if err != nil {
		return err
	}
	return g.produce(l.Out, n)
}
