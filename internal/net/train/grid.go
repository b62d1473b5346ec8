package train

import (
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/graph"
)

// Side is the height and width of an output that a criterion sees.
func Side(n *graph.Graph, o graph.Output) int {
	switch o {
	case graph.ProjectedMap:
		return n.Grid()
	case graph.ProjectedCells:
		return n.Shape(graph.FeatureMap).H
	}
	return 1
}

// seenAs returns the network that gives some outputs: itself, or for a projected map a copy whose projection reads the feature map. The
// parameters are the same, so what a student has learnt on its map holds for its pooled features, which are the map's mean.
func seenAs(n *graph.Graph, outputs []graph.Output) *graph.Graph {
	mapped := slices.IndexFunc(outputs, graph.Output.Mapped)
	if mapped < 0 {
		return n
	}
	m, projection := *n, n.Value(graph.Projection)
	m.Ops, m.Values = slices.Clone(n.Ops), slices.Clone(n.Values)
	m.Ops[len(m.Ops)-1].In = []int{n.Value(graph.FeatureMap)} // the projection is the last operation
	m.Values[projection].H, m.Values[projection].W = Side(n, outputs[mapped]), Side(n, outputs[mapped])
	return &m
}

// cells stand between a linear layer and a map with more pixels than the layer's output: it reads their means.
// Nil: the layer reads its input as it is.
type cells struct {
	pool   kernel.AdaptivePool
	images int
	values []float32 // the means; at the end of the backward pass their gradient
}

func (g *tape) cells(l *graph.Op) *cells {
	in, out := g.net.Values[l.In[0]], g.net.Values[l.Out]
	if in.H == out.H {
		return nil
	}
	c := &cells{pool: kernel.AdaptivePool{In: in.H, Out: out.H, C: in.C}, images: g.batch}
	size := g.batch * out.H * out.W * in.C
	g.whenReady(4*size, func() { c.values = make([]float32, size) })
	return c
}

// forward takes the means of x.
func (c *cells) forward(x []float32) {
	if c != nil {
		c.pool.Forward(c.images, x, c.values)
	}
}

// or is what stands in the place of the layer's input, or of its gradient.
func (c *cells) or(x []float32) []float32 {
	if c == nil {
		return x
	}
	return c.values
}

// backward spreads the gradient of the means over dx.
func (c *cells) backward(dx []float32) {
	if c != nil {
		c.pool.Backward(c.images, c.values, dx)
	}
}
