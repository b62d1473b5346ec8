package graph

import "slices"

// The types that only networks from ONNX files have. All can teach; arch.Listing says which can be trained and exported.
const (
	Grouped     Type = "grouped"      // a convolution in groups of channels; its filters are [R, S, C/groups, K]
	Rescale     Type = "rescale"      // x Weight + Bias, by channel
	Activate    Type = "activation"   // Act alone, which may also be one of an MLP
	PReLU       Type = "PReLU"        // x above 0, else x Weight, by channel
	ChannelNorm Type = "channel norm" // a layer norm of each pixel, times Weight plus Bias
	AveragePool Type = "average"      // of the pixels in each window; padding does not count
	Crop        Type = "crop"         // the part of x from Offset on, with zeros where that is outside of x
	Mirror      Type = "mirror"       // the same, with x reflected at its first and last row and column
	Nearest     Type = "nearest"      // x at the output's size, from the pixel above and to the left
	Rearrange   Type = "rearrange"    // the elements of x in the order of Runs
	Clamp       Type = "clamp"        // x within Bounds
	Root        Type = "square root"
	Inverse     Type = "inverse" // 1 / x
	Power       Type = "power"   // x to the Exponent
	Tanh        Type = "tanh"
	Normalize   Type = "normalize"      // a vector divided by its length
	MatMul      Type = "matrix product" // of each row of x, [W, C], with that row of y, [C, K]
)

// Details are the settings of those types.
type Details struct {
	Offset   Shape
	Runs     []Run // the outermost first
	Bounds   [2]float32
	Epsilon  float32
	Exponent float32
}

// Run is one of the nested loops that read a value: so many times, so many elements apart.
type Run struct{ Count, Step int }

// Flattening are the Runs that make a vector of a map: pixel by pixel, or if planar channel by channel.
func Flattening(s Shape, planar bool) []Run {
	if planar {
		return []Run{{s.C, 1}, {s.H * s.W, s.C}}
	}
	return []Run{{s.Len(), 1}}
}

// Flattens reports whether an operation is such a Rearrange, which is the only kind that a student can have.
func (g *Graph) Flattens(o Op) bool {
	in := g.Values[o.In[0]]
	return g.Values[o.Out] == Shape{1, 1, in.Len()} && slices.Equal(o.Runs, Flattening(in, o.Planar()))
}

// Planar reports whether an operation that Flattens goes channel by channel.
func (o Op) Planar() bool { return len(o.Runs) > 1 }

// bundleWidth is how many output channels the kernels compute at once.
const bundleWidth = 16

// Bundle is how many groups of so many outputs each become one dense convolution, whose filters are 0 between the groups.
func Bundle(outputs int) int { return max(1, bundleWidth/outputs) }

// Ungroup replaces each grouped convolution that is not to stay by dense ones of some channels each, whose outputs are concatenated.
func (g *Graph) Ungroup(stays func(Op) bool) *Graph {
	if !slices.ContainsFunc(g.Ops, func(o Op) bool { return o.Type == Grouped }) {
		return g
	}
	b := Builder{Graph: g.with(nil)}
	b.Values = slices.Clone(g.Values)
	for _, o := range g.Ops {
		if o.Type == Grouped && !stays(o) {
			o = Op{Type: Concat, Name: o.Name, In: b.bundles(o), Out: o.Out}
		}
		b.Ops = append(b.Ops, o)
	}
	return b.Graph
}

// bundles adds the dense convolutions of a grouped one, and returns their values.
func (b *Builder) bundles(o Op) (values []int) {
	in, out := b.Values[o.In[0]], b.Values[o.Out]
	inputs := o.Weight.Shape[1] // of a group
	groups := in.C / inputs
	outputs := out.C / groups
	if o.Weight.Data == nil { // the graph is not bound, and only its memory is planned
		o.Weight, o.Bias = o.Weight.holding(make([]float32, o.Weight.Len)), o.Bias.holding(make([]float32, out.C))
	}
	for first := 0; first < groups; first += Bundle(outputs) {
		n, dense := min(Bundle(outputs), groups-first), o
		c, k := n*inputs, n*outputs
		filters := make([]float32, o.Weight.Len/(inputs*out.C)*c*k)
		o.Weight.EachBlock(groups, first, n, func(dense, own int) { copy(filters[dense:][:outputs], o.Weight.Data[own:]) })
		part := b.Op(Op{Type: Crop, Name: o.Name, In: o.In, Offset: Shape{C: first * inputs}}, Shape{in.H, in.W, c})
		dense.Type, dense.In = Conv, []int{part}
		dense.Weight = Constant(o.Weight.Name, filters, k, c, o.Weight.Shape[2], o.Weight.Shape[3])
		dense.Bias = Constant(o.Bias.Name, o.Bias.Data[first*outputs:][:k], k)
		values = append(values, b.Op(dense, Shape{out.H, out.W, k}))
	}
	return values
}

// EachBlock pairs a grouped convolution's filters with those of the dense one for n groups from the first on. It calls f with the places in both where
// the outputs of one tap and input begin.
func (p *Param) EachBlock(groups, first, n int, f func(dense, own int)) {
	all, inputs := p.Shape[0], p.Shape[1]
	outputs, c := all/groups, n*inputs
	for row := range p.Len / all * n {
		group := row % c / inputs
		f((row*n+group)*outputs, (row/c*inputs+row%inputs)*all+(first+group)*outputs)
	}
}

// SwapColours changes a state whose network takes blue, green and red, so that it takes red, green and blue. The network begins with a convolution.
func (g *Graph) SwapColours(s *State) {
	if swapped, ok := g.Bind(s).WithSwappedColours(); ok {
		for _, o := range swapped.Ops {
			for _, p := range o.Tensors() {
				copy(p.Of(s.Params), p.Data)
			}
		}
	}
}

// WithSwappedColours is a bound graph that takes its three channels in the opposite order. That is possible if a convolution is the first to mix them.
func (g *Graph) WithSwappedColours() (_ *Graph, ok bool) {
	unmixed, ok := map[int]bool{0: true}, true
	swapped := func(p *Param, k int) *Param {
		p = p.holding(slices.Clone(p.Data))
		swapThirds(p.Data, k)
		return p
	}
	out := g.each(func(o *Op) {
		switch c := g.Values[o.Out].C; {
		case !slices.ContainsFunc(o.In, func(v int) bool { return unmixed[v] }):
		case o.Type == Conv:
			o.Weight = swapped(o.Weight, c)
		case o.Type == Rescale:
			o.Weight, o.Bias, unmixed[o.Out] = swapped(o.Weight, 1), swapped(o.Bias, 1), true
		default:
			ok = false
		}
	})
	return out, ok
}

// swapThirds swaps the first and the last k of each 3 k values.
func swapThirds(values []float32, k int) {
	for tap := range slices.Chunk(values, 3*k) {
		for i := range k {
			tap[i], tap[2*k+i] = tap[2*k+i], tap[i]
		}
	}
}
