package nn

import (
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
)

// These have the fields of the types of internal/net, which describe them. They are no aliases, since a type that moves to another package is
// another type to the tools that check what was promised.
type (
	Config       arch.Config        // names a network
	ResNet       arch.ResNet        // is the design of one
	MobileNetV2  arch.MobileNetV2   // likewise
	MobileNetV3  arch.MobileNetV3   // likewise
	State        graph.State        // is a network's numbers
	Layer        graph.Layer        // is a layer as a user is told of it
	FreezeConfig infer.FreezeConfig // says how a network is prepared for inference
)

// Bounds of a Config, so that a broken file cannot ask for all memory.
const (
	MaxSize    = arch.MaxSize
	MaxOutputs = arch.MaxOutputs
)

// Validate lists every fault of the fields, each with its value and its bounds.
func (c Config) Validate() error { return arch.Config(c).Validate() }

// Kind says what a parameter is; an optimiser decays only weights.
type Kind uint8

// The kinds of parameters.
const (
	Weight Kind = Kind(graph.Weight)
	Bias        = Kind(graph.Bias)
	Norm        = Kind(graph.Norm)
)

// String is the kind's name.
func (k Kind) String() string { return [...]string{"weight", "bias", "norm"}[min(k, Norm)] }

// Tensor is a parameter or a running statistic.
type Tensor struct {
	Name        string // PyTorch's
	Shape       []int  // PyTorch's: [K, C, R, S], depthwise [C, 1, R, S], linear [K, C], vectors [C]
	Offset, Len int    // its part of the flat vector, in elements: [R, S, C, K], [R, S, C], [C, K], [C]
	Kind        Kind
}

// Output says what of a network a criterion sees.
type Output uint8

// The outputs.
const (
	Logits       Output = Output(graph.Logits)
	Pooled              = Output(graph.Pooled)
	Projection          = Output(graph.Projection)
	FeatureMap          = Output(graph.FeatureMap)
	ProjectedMap        = Output(graph.ProjectedMap)
)

// String is the output's name.
func (o Output) String() string { return graph.Output(o).String() }

func inner(outputs []Output) (list []graph.Output) {
	for _, o := range outputs {
		list = append(list, graph.Output(o))
	}
	return list
}
