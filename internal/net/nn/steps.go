package nn

import (
	"slices"

	"pupil/internal/net/graph"
)

// Step is a layer as another program needs it to compute the same. Values are numbered; value 0 is the images.
type Step struct {
	graph.Layer
	In  []int
	Out int

	Pad    int // of a window, on each side
	PadEnd int // more of it below and on the right
	Groups int // of a convolution: from 1 to its channels

	// Names of tensors as in Network.Export, "" for none. A convolution has a weight and a batch norm with scale, shift,
	// mean and variance; a linear layer has a weight and a bias.
	Weight, Bias                 string
	Scale, Shift, Mean, Variance string
	Epsilon                      float32 // of the batch norm
}

// Steps lists the layers that lead to some outputs, in the order in which they run. Those that the network does not
// have are passed over.
func (n *Network) Steps(outputs ...graph.Output) []Step {
	var steps []Step
	for _, o := range n.graph.Prune(n.graph.ValuesOf(outputs...)...).Ops {
		s := Step{Layer: n.graph.Outline(o), In: slices.Clone(o.In), Out: o.Out, Pad: o.Pad, PadEnd: o.PadEnd}
		s.Groups = map[graph.Type]int{graph.Conv: 1, graph.Depthwise: s.Shape[2]}[o.Type]
		if o.Type == graph.Grouped {
			s.Groups = n.graph.Values[o.In[0]].C / o.Weight.Shape[1]
		}
		if o.Weight != nil {
			s.Weight = o.Weight.Name
		}
		if o.Bias != nil {
			s.Bias = o.Bias.Name
		}
		if b := o.Norm; b != nil {
			s.Scale, s.Shift, s.Mean, s.Variance, s.Epsilon = b.Scale.Name, b.Shift.Name, b.Mean.Name, b.Variance.Name, b.Epsilon
		}
		steps = append(steps, s)
	}
	return steps
}

// ValueOf is the number of an output's value in Steps, -1 if the network does not have it.
func (n *Network) ValueOf(o graph.Output) int { return n.graph.Value(o) }
