package nn

import (
	"context"
	"slices"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// ImportFolder reads the weights of a model's folder into a state of this network, for a student to start with;
// config.json is not read. Heads may differ, see Start.
func (n *Network) ImportFolder(ctx context.Context, s *graph.State, b storage.Bucket) error {
	_, err := importFolder(ctx, b, func(f *safetensors.File) error {
		_, err := n.Start(s, f)
		return err
	})
	return err
}

func custom(d arch.Design, c arch.Config) (*Network, error) {
	c.Architecture, c.Width = "", 0
	g, err := arch.Custom(d, c)
	return network(c, g, err)
}

// NewResNet makes a network with a design of its own. Of the config it takes all but Architecture and Width; such a network has no name, so
// it is not saved with a config.json.
func NewResNet(d arch.ResNet, c arch.Config) (*Network, error) { return custom(d, c) }

// NewMobileNetV2 is NewResNet for a MobileNetV2.
func NewMobileNetV2(d arch.MobileNetV2, c arch.Config) (*Network, error) {
	return custom(d, c)
}

// NewMobileNetV3 is NewResNet for a MobileNetV3.
func NewMobileNetV3(d arch.MobileNetV3, c arch.Config) (*Network, error) {
	return custom(d, c)
}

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
