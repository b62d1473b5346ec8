package nn

import (
	"fmt"
	"slices"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/onnxgraph"
)

// Network is the description of a network: its layers and where each parameter lives. It is immutable and safe for concurrent use.
type Network struct {
	config arch.Config
	graph  *graph.Graph
	onnx   *onnxgraph.Model // nil: it is not from an ONNX file
}

// Architectures lists the names that New knows, sorted.
func Architectures() []string { return arch.Names() }

// New makes a network. Its errors say which field is wrong and what it may be.
func New(c arch.Config) (*Network, error) {
	g, err := arch.New(c)
	return network(c, g, err)
}

// FromONNX is the network of a translated file, with its weights.
func FromONNX(m *onnxgraph.Model) (*Network, *graph.State) {
	return &Network{config: m.Config, graph: m.Graph, onnx: m}, m.State
}

// Resized is the network for images of another size. It takes the same State.
func (n *Network) Resized(size int) (*Network, error) {
	if n.onnx != nil {
		m, err := n.onnx.At(size)
		if err != nil {
			return nil, err
		}
		other, _ := FromONNX(m)
		return other, nil
	}
	c := n.config
	c.Size = size
	other, err := New(c)
	if err == nil && !slices.EqualFunc(other.graph.Params, n.graph.Params, func(a, b *graph.Param) bool { return a.Len == b.Len }) {
		return nil, fmt.Errorf("the weights of %s fit only images of %d pixels", c.Architecture, n.config.Size)
	}
	return other, err
}

// At returns a network with a decoder for an input of another shape, in multiples of 32 pixels. It takes the same State.
func (n *Network) At(height, width int) (*Network, error) {
	g, err := arch.NewAt(n.config, height, width)
	return network(n.config, g, err)
}

func network(c arch.Config, g *graph.Graph, err error) (*Network, error) {
	if err != nil {
		return nil, fmt.Errorf("nn: %w", err)
	}
	return &Network{config: c, graph: g}, nil
}

// Config is what the network was made from. A network with a design of its own has no Architecture.
func (n *Network) Config() arch.Config { return n.config }

// Graph is the network as data. It must not be changed.
func (n *Network) Graph() *graph.Graph { return n.graph }

// Params lists the parameters in the order of PyTorch's state_dict, and after them projection.weight and projection.bias. The flat vector has
// them in this order, without gaps.
func (n *Network) Params() []*graph.Param { return n.graph.Params }

// Buffers lists the running statistics likewise: running_mean and running_var of each batch norm. They have a flat vector of their own.
func (n *Network) Buffers() []*graph.Param { return n.graph.Buffers }

// Features is the width of the pooled features.
func (n *Network) Features() int { return n.Width(graph.Pooled) }

// Width is the number of columns of an output, of a map its channels, 0 if the network does not have it.
func (n *Network) Width(o graph.Output) int { return n.graph.Shape(o).C }

// FeatureMap is the shape of the last feature map.
func (n *Network) FeatureMap() (height, width, channels int) {
	s := n.graph.Shape(graph.FeatureMap)
	return s.H, s.W, s.C
}

// Grid is the height and width of the ProjectedMap.
func (n *Network) Grid() int { return n.graph.Grid() }

// Epsilon is that of the batch norms; 0: they differ, or there are none.
func (n *Network) Epsilon() float32 { return n.graph.Epsilon() }

// Layers lists the layers in the order in which they run.
func (n *Network) Layers() (list []graph.Layer) {
	for _, o := range n.graph.Ops {
		list = append(list, n.graph.Outline(o))
	}
	return list
}

// NewState returns a state of the right size: parameters and running means 0, running variances 1.
func (n *Network) NewState() *graph.State { return n.graph.NewState() }

// Init sets the state to torchvision's initialisation. Parameter i is drawn from random.New(PurposeInit, seed, i).
func (n *Network) Init(s *graph.State, seed uint64) { n.graph.Init(s, seed) }

// InitIdentity is Init, except that layers begin close to passing their input on, so that a deep network learns like a shallow one at first.
func (n *Network) InitIdentity(s *graph.State, seed uint64) {
	n.graph.InitIdentity(s, seed)
}

// UpdateRunning moves running statistics towards those of a batch, as torch does after a training step. Both vectors are laid out like Buffers.
func (n *Network) UpdateRunning(buffers, statistics []float32) {
	n.graph.UpdateRunning(buffers, statistics)
}

// ValueOf is the number of an output's value in the graph, -1 if the network does not have it.
func (n *Network) ValueOf(o graph.Output) int { return n.graph.Value(o) }
