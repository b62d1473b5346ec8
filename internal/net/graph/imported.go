package graph

import "slices"

// The types that only networks from ONNX files have. They can teach, but are neither trained nor exported.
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
	for first := 0; first < groups; first += Bundle(outputs) {
		n, dense := min(Bundle(outputs), groups-first), o
		c, k := n*inputs, n*outputs
		filters := make([]float32, o.Weight.Len/(inputs*out.C)*c*k)
		for row := range len(filters) / k { // a tap and an input
			group := row % c / inputs
			copy(filters[row*k+group*outputs:][:outputs], o.Weight.Data[(row/c*inputs+row%inputs)*out.C+(first+group)*outputs:])
		}
		part := b.Op(Op{Type: Crop, Name: o.Name, In: o.In, Details: Details{Offset: Shape{C: first * inputs}}}, Shape{in.H, in.W, c})
		dense.Type, dense.In = Conv, []int{part}
		dense.Weight = Constant(o.Weight.Name, filters, k, c, o.Weight.Shape[2], o.Weight.Shape[3])
		dense.Bias = Constant(o.Bias.Name, o.Bias.Data[first*outputs:][:k], k)
		values = append(values, b.Op(dense, Shape{out.H, out.W, k}))
	}
	return values
}

// SwapColours changes a state whose network takes blue, green and red, so that it takes red, green and blue. The network begins with a convolution.
func (g *Graph) SwapColours(s *State) {
	first := g.Ops[0]
	k := g.Values[first.Out].C
	for tap := range slices.Chunk(first.Weight.Of(s.Params), 3*k) {
		for i := range k {
			tap[i], tap[2*k+i] = tap[2*k+i], tap[i]
		}
	}
}
