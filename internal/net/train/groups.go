package train

import (
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/graph"
)

// groups computes a grouped convolution as dense ones, each on a copy of a few groups' channels.
type groups struct {
	filters *graph.Param
	scratch *[3][]float32
}

// bundle is one of those dense convolutions.
type bundle struct {
	convolution
	x, y                 channels
	w                    []float32 // with zeros between the groups
	filters              *graph.Param
	groups, first, count int
}

// channels are a copy of some neighbouring channels of a tensor.
type channels struct {
	values            []float32
	first, count, all int
}

func (c channels) from(tensor []float32) []float32 {
	kernel.CopyRows(len(c.values)/c.count, c.count, tensor[c.first:], c.all, c.values, c.count)
	return c.values
}

func (c channels) into(tensor []float32) {
	kernel.CopyRows(len(c.values)/c.count, c.count, c.values, c.count, tensor[c.first:], c.all)
}

func (g *groups) each(c convolution, f func(b bundle)) {
	room := func(i, n int) []float32 {
		g.scratch[i] = slices.Grow(g.scratch[i][:0], n)[:n]
		return g.scratch[i]
	}
	inputs := g.filters.Shape[1]
	b := bundle{convolution: c, filters: g.filters, groups: c.C / inputs}
	b.convolution.groups = nil
	outputs := c.K / b.groups
	oh, ow := c.Out()
	for ; b.first < b.groups; b.first += b.count {
		b.count = min(graph.Bundle(outputs), b.groups-b.first)
		b.C, b.K = b.count*inputs, b.count*outputs
		b.winograd = c.winograd && b.C >= winogradChannels
		b.x = channels{room(0, c.N*c.H*c.W*b.C), b.first * inputs, b.C, c.C}
		b.w = room(1, c.R*c.S*b.C*b.K)
		b.y = channels{room(2, c.N*oh*ow*b.K), b.first * outputs, b.K, c.K}
		f(b)
	}
}

// dense returns the bundle's filters, from those of all groups.
func (b bundle) dense(w []float32) []float32 {
	clear(b.w)
	b.filters.EachBlock(b.groups, b.first, b.count, func(dense, own int) { copy(b.w[dense:][:b.K/b.count], w[own:]) })
	return b.w
}

func (g *groups) forward(c convolution, x, w, y []float32) {
	g.each(c, func(b bundle) {
		b.forwardThrough(b.x.from(x), nil, b.dense(w), b.y.values, nil)
		b.y.into(y)
	})
}

func (g *groups) backwardData(c convolution, dy, w, dx []float32) {
	g.each(c, func(b bundle) {
		b.backwardData(b.y.from(dy), b.dense(w), b.x.values)
		b.x.into(dx)
	})
}

func (g *groups) backwardWeights(c convolution, x, dy, dw []float32) {
	g.each(c, func(b bundle) {
		b.backwardWeights(b.x.from(x), nil, b.y.from(dy), b.w)
		b.filters.EachBlock(b.groups, b.first, b.count, func(dense, own int) { copy(dw[own:], b.w[dense:][:b.K/b.count]) })
	})
}
