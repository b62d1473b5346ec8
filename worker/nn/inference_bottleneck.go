package nn

import (
	"slices"

	"pupil/internal/kernel"
)

// bottleneck tells whether the first three layers are a block of a MobileNet that is best computed as one.
func (g *graph) bottleneck(layers []fused) bool {
	if len(layers) < 3 {
		return false
	}
	expand, filter, project := layers[0], layers[1], layers[2]
	pointwise := func(f fused) bool { // whole numbers need the range of a whole image
		return f.kind == convNorm && !f.depthwise && f.geometry.Pointwise() && g.weights(f.layer).int8 == nil
	}
	inner := func(v int) bool {
		return g.into[v] == nil && project.residual != v && !slices.ContainsFunc(layers[3:], func(f fused) bool { return slices.Contains(f.reads(), v) })
	}
	return pointwise(expand) && filter.depthwise && pointwise(project) &&
		filter.in[0] == expand.out && project.in[0] == filter.out && inner(expand.out) && inner(filter.out) &&
		g.convolution(filter.layer).BottleneckPays(g.ws)
}

// frozenBottleneck adds the three convolutions of a block as one operation.
func (g *graph) frozenBottleneck(expand, filter, project fused) error {
	children := symbols{g.operand(expand.in[0]).node}
	if project.join != nil {
		children = append(children, g.operand(project.residual).node)
	}
	b := kernel.Bottleneck{
		Depthwise: g.convolution(filter.layer).Conv,
		Expand:    g.weights(expand.layer).packed,
		Filters:   g.weights(filter.layer).filters,
		Project:   g.weights(project.layer).packed,
		Expanded:  g.epilogue(expand),
		Filtered:  g.epilogue(filter),
		Projected: g.epilogue(project),
	}
	y := g.output(project.makes())
	o := g.newOp("frozen bottleneck", y, g.shape(project.makes())...)
	o.run = func(in [][]float32) error {
		if len(in) > 1 {
			b.Projected.Residual = in[1]
		}
		kernel.BottleneckForward(b, in[0], y.data, g.ws)
		return nil
	}
	return g.inferred(project.makes(), o, children...)
}
