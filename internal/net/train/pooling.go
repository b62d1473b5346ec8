package train

import (
	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// unary adds a layer of one input that treats each image alone, as a pair of functions: forward computes the outputs of some images, and backward the gradients of
// their inputs from those of the outputs.
func (g *tape) unary(l *graph.Op, name string, forward, backward func(first, images int, from, to []float32)) error {
	x := g.operand(l.In[0])
	y, shape := g.output(l.Out), g.shape(l.In[0])
	into, out := g.net.Values[l.In[0]].Len(), g.net.Values[l.Out].Len()
	o := g.newOp(name, y, g.shape(l.Out)...)
	o.run = backend.OverRows(g.ws, g.batch, into, func(in [][]float32, from, to int) {
		forward(from, to-from, in[0][from*into:], y.Data[from*out:])
	})
	o.wrt = []bool{x.route == direct}
	o.diff = func(_ symbols, grad symbol) (symbols, error) {
		dx := g.memory.Reserve(product(shape))
		o := g.newOp(name+" gradient", dx, shape...)
		o.run = backend.OverRows(g.ws, g.batch, into, func(in [][]float32, from, to int) {
			backward(from, to-from, in[0][from*out:], dx.Data[from*into:])
		})
		n, err := g.apply(o, grad)
		if err != nil {
			return nil, err
		}
		return symbols{x.deliver(n)}, nil
	}
	n, err := g.apply(o, x.node)
	if err != nil {
		return err
	}
	return g.produce(l.Out, n)
}

// averagePool adds the mean over all pixels: [n,h,w,c] to [n,1,1,c].
func (g *tape) averagePool(l *graph.Op) error {
	if s := g.values[l.In[0]].excited; s != nil {
		return s.squeeze(l)
	}
	in := g.net.Values[l.In[0]]
	pixels := in.H * in.W
	return g.unary(l, "average pool", func(_, images int, x, y []float32) {
		kernel.GlobalAvgPoolForward(images, pixels, in.C, x, y)
	}, func(_, images int, dy, dx []float32) {
		kernel.GlobalAvgPoolBackward(images, pixels, in.C, dy, dx)
	})
}

// maxPool adds the maximum of each window. Of equal ones the first gets the gradient, as in torch.
func (g *tape) maxPool(l *graph.Op) error {
	out := g.net.Values[l.Out].Len()
	var argmax []int32
	g.whenReady(4*g.batch*out, func() { argmax = make([]int32, g.batch*out) })
	return g.unary(l, "max pool", func(first, images int, x, y []float32) {
		kernel.MaxPoolForward(backend.Geometry(g.net, l, images), x, y, argmax[first*out:])
	}, func(first, images int, dy, dx []float32) {
		kernel.MaxPoolBackward(backend.Geometry(g.net, l, images), dy, argmax[first*out:], dx)
	})
}

// imagewise returns what adds an operation whose two kernels need only its geometry.
func imagewise(forward, backward func(g kernel.Conv, from, to []float32)) func(*tape, *graph.Op) error {
	return func(g *tape, l *graph.Op) error {
		return g.unary(l, string(l.Type), func(_, images int, x, y []float32) {
			forward(backend.Geometry(g.net, l, images), x, y)
		}, func(_, images int, dy, dx []float32) {
			backward(backend.Geometry(g.net, l, images), dy, dx)
		})
	}
}
