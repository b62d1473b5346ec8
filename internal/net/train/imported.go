package train

import (
	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// These are the operations without weights that only networks from ONNX files have.

// sigmoid adds y = 1 / (1 + e^-x), whose derivative is y (1 - y).
func (g *tape) sigmoid(l *graph.Op) error {
	n := g.net.Values[l.Out].Len()
	var kept []float32
	g.whenReady(4*g.batch*n, func() { kept = make([]float32, g.batch*n) })
	return g.unary(l, "sigmoid", func(first, images int, x, y []float32) {
		kernel.Sigmoid(x[:images*n], y)
		copy(kept[first*n:], y[:images*n])
	}, func(first, images int, dy, dx []float32) {
		for i, y := range kept[first*n:][:images*n] {
			dx[i] = dy[i] * y * (1 - y)
		}
	})
}

// normalize adds y = x / |x|, for which dx = (dy - y (y . dy)) / |x|.
func (g *tape) normalize(l *graph.Op) error {
	n := g.net.Values[l.Out].C
	var kept, factors []float32
	g.whenReady(4*g.batch*(n+1), func() { kept, factors = make([]float32, g.batch*n), make([]float32, g.batch) })
	return g.unary(l, "normalize", func(first, images int, x, y []float32) {
		for i := range images {
			factors[first+i] = kernel.UnitLength(x[i*n:][:n], y[i*n:])
		}
		copy(kept[first*n:], y[:images*n])
	}, func(first, images int, dy, dx []float32) {
		for i := range images {
			y, along := kept[(first+i)*n:][:n], float32(0)
			for k, v := range y {
				along += float32(v * dy[i*n+k])
			}
			for k, v := range y {
				dx[i*n+k] = (dy[i*n+k] - float32(v*along)) * factors[first+i]
			}
		}
	})
}

// crop adds a part of a map, or the map with zeros around it. Each is the other's gradient.
func (g *tape) crop(l *graph.Op) error {
	move := func(offset, in, out graph.Shape) func(_, images int, x, y []float32) {
		row := out.W * out.C
		return func(_, images int, x, y []float32) {
			for i := range images * out.H {
				backend.CropRow(offset, in, out, i%out.H, x[i/out.H*in.Len():], y[i*row:][:row])
			}
		}
	}
	in, out, back := g.net.Values[l.In[0]], g.net.Values[l.Out], graph.Shape{H: -l.Offset.H, W: -l.Offset.W, C: -l.Offset.C}
	return g.unary(l, "crop", move(l.Offset, in, out), move(back, out, in))
}

// flatten adds a map as a vector.
func (g *tape) flatten(l *graph.Op) error {
	transpose := func(rows, columns int) func(_, images int, x, y []float32) {
		n := rows * columns
		return func(_, images int, x, y []float32) {
			for i, v := range x[:images*n] {
				y[i/n*n+i%columns*rows+i%n/columns] = v
			}
		}
	}
	columns := l.Runs[0].Count
	rows := g.net.Values[l.Out].C / columns
	return g.unary(l, "flatten", transpose(rows, columns), transpose(columns, rows))
}

// concat adds the channels of several values.
func (g *tape) concat(l *graph.Op) error {
	y, all := g.output(l.Out), g.net.Values[l.Out].C
	o := g.newOp("concatenation", y, g.shape(l.Out)...)
	parts, children, starts := make([]operand, len(l.In)), make(symbols, len(l.In)), make([]int, len(l.In)+1)
	for i, v := range l.In {
		parts[i], starts[i+1] = g.operand(v), starts[i]+g.net.Values[v].C
		children[i], o.wrt = parts[i].node, append(o.wrt, parts[i].route == direct)
	}
	pixels := product(g.shape(l.Out)) / all
	part := func(i int, values []float32, from, to int) channels {
		count := starts[i+1] - starts[i]
		return channels{values[from*count : to*count], starts[i], count, all}
	}
	o.run = backend.OverRows(g.ws, pixels, all, func(in [][]float32, from, to int) {
		for i := range parts {
			part(i, in[i], from, to).into(y.Data[from*all:])
		}
	})
	o.diff = func(_ symbols, grad symbol) (gradients symbols, _ error) {
		for i, v := range l.In {
			dx := g.output(v)
			o := g.newOp("concatenation gradient", dx, g.shape(v)...)
			o.run = backend.OverRows(g.ws, pixels, g.net.Values[v].C, func(in [][]float32, from, to int) {
				part(i, dx.Data, from, to).from(in[0][from*all:])
			})
			node, err := g.apply(o, grad)
			if err != nil {
				return nil, err
			}
			gradients = append(gradients, parts[i].deliver(node))
		}
		return gradients, nil
	}
	node, err := g.apply(o, children...)
	if err != nil {
		return err
	}
	return g.produce(l.Out, node)
}
