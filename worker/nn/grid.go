package nn

import (
	"slices"

	"pupil/internal/kernel"
)

// maxGrid bounds the side of a grid, and with it what a loss on it costs.
const maxGrid = 4

// Grid is the height and width of the ProjectedMap: that of the last feature map, 4 at most.
func (n *Network) Grid() int { return min(n.values[n.featureMap].h, maxGrid) }

// seenAs returns the network that gives some outputs: itself, or for the ProjectedMap a copy whose projection reads the feature map. The
// parameters are the same, so what a student has learnt on its map holds for its pooled features, which are the map's mean.
func (n *Network) seenAs(outputs []Output) *Network {
	if !slices.Contains(outputs, ProjectedMap) {
		return n
	}
	m := *n
	m.layers, m.values = slices.Clone(n.layers), slices.Clone(n.values)
	m.layers[len(m.layers)-1].in = []int{n.featureMap} // the projection is the last layer
	m.values[n.projection].h, m.values[n.projection].w = n.Grid(), n.Grid()
	return &m
}

// cells stand between a linear layer and a map with more pixels than the layer's output: it reads their means. They are part of the layer,
// because an operation without parameters cannot be a value's second consumer (see fork). Nil: the layer reads its input as it is.
type cells struct {
	pool   kernel.AdaptivePool
	images int
	values []float32 // the means; at the end of the backward pass their gradient
}

func (g *graph) cells(l *layer) *cells {
	in, out := g.net.values[l.in[0]], g.net.values[l.out]
	if in.h == out.h {
		return nil
	}
	c := &cells{pool: kernel.AdaptivePool{In: in.h, Out: out.h, C: in.c}, images: g.batch}
	size := g.batch * out.h * out.w * in.c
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
