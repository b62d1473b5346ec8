package train

import (
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// fakeQuantize adds the rounding of a value to the steps that it has in an integer network.
func (g *tape) fakeQuantize(l *graph.Op) error {
	x, rounder := g.operand(l.In[0]), backend.NewRounder(l.Grid)
	y, shape, c := g.output(l.Out, memoryOf(x.node)), g.shape(l.Out), len(l.Grid)
	o := g.newOp("rounding", y, shape...)
	o.run = backend.OverRows(g.ws, y.Size/c, c, func(in [][]float32, from, to int) { rounder.Forward(in[0][from*c:to*c], y.Data[from*c:]) })
	o.diff = func(inputs symbols, grad symbol) (symbols, error) {
		dx := g.output(l.Out, memoryOf(inputs[0]))
		o := g.newOp("rounding gradient", dx, shape...)
		o.run = backend.OverRows(g.ws, y.Size/c, c, func(in [][]float32, from, to int) {
			rounder.Backward(in[0][from*c:to*c], in[1][from*c:], dx.Data[from*c:])
		})
		node, err := g.apply(o, inputs[0], grad)
		return symbols{x.deliver(node)}, err
	}
	node, err := g.applyWith(o, x)
	if err != nil {
		return err
	}
	return g.produce(l.Out, node)
}

// unrounded returns the value of which another is the rounding, or else that other one.
func unrounded(n *graph.Graph, value int) int {
	if o := n.Maker(value); o.Type == graph.FakeQuantize {
		return o.In[0]
	}
	return value
}
