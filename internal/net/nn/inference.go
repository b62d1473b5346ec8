package nn

import (
	"fmt"
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/qat"
)

// Frozen is a network with weights that no longer change, prepared for inference. It is immutable, and any number of Inferences share it.
type Frozen struct {
	network *Network
	frozen  *infer.Frozen
	integer *qat.Frozen // nil: it computes in float32
}

// Freeze copies the weights and running statistics that s has now.
func (n *Network) Freeze(s *graph.State, c infer.FreezeConfig) (*Frozen, error) {
	if err := n.graph.Fits(s); err != nil {
		return nil, fmt.Errorf("nn: freeze: %w", err)
	}
	f, err := infer.Freeze(n.graph.Bind(s), c)
	if err != nil {
		return nil, err
	}
	return &Frozen{network: n, frozen: f}, nil
}

// FrozenBytes is the memory that Freeze takes.
func (n *Network) FrozenBytes(c infer.FreezeConfig) int64 {
	return infer.Plan(n.graph, c).Bytes()
}

// Network is what was frozen.
func (f *Frozen) Network() *Network { return f.network }

// InferenceConfig is what an Inference needs besides the frozen network.
type InferenceConfig struct {
	Batch  int            // images of a run
	Places chan struct{}  // bounds how many goroutines compute, as in training; nil: one does
	Also   []graph.Output // what is wanted besides logits, pooled features and projection: the FeatureMap

	// Threads is how many of the places a run can count on; 0: all. There is a part of the batch for each, and each part reads the weights again.
	Threads int
}

// NewInference builds the programs of a batch. What they compute of an image does not depend on the other images, nor on the threads.
func (f *Frozen) NewInference(c InferenceConfig) (*Inference, error) {
	values, err := f.network.inferred(c.Also)
	if err != nil {
		return nil, err
	}
	if f.integer != nil && !slices.Contains(c.Also, graph.FeatureMap) {
		return &Inference{f.network.graph, f.integer.NewInference(c.Batch)}, nil
	}
	i, err := infer.New(f.frozen, infer.Config{Batch: c.Batch, Values: values, Places: c.Places, Threads: c.Threads})
	if err != nil {
		return nil, err
	}
	return &Inference{f.network.graph, i}, nil
}

// inferred lists the values that an inference computes.
func (n *Network) inferred(also []graph.Output) ([]int, error) {
	if i := slices.IndexFunc(also, func(o graph.Output) bool { return o > graph.FeatureMap }); i >= 0 {
		return nil, fmt.Errorf("nn: inference: unknown output %s; it must be logits, pooled, projection or feature map", also[i])
	}
	return n.graph.ValuesOf(append([]graph.Output{graph.Logits, graph.Pooled, graph.Projection}, also...)...), nil
}

// NewInference freezes the network for a single Inference, which computes logits, pooled features and projection, and when asked the FeatureMap.
func (n *Network) NewInference(s *graph.State, batch int, also ...graph.Output) (*Inference, error) {
	f, err := n.Freeze(s, infer.FreezeConfig{})
	if err != nil {
		return nil, err
	}
	return f.NewInference(InferenceConfig{Batch: batch, Also: also})
}

// InferenceBytes is Bytes of an Inference of one thread, as NewInference makes it. It plans the memory without taking it.
func (n *Network) InferenceBytes(batch int, also ...graph.Output) (int64, error) {
	i, err := (&Frozen{network: n, frozen: infer.Plan(n.graph, infer.FreezeConfig{})}).NewInference(InferenceConfig{Batch: batch, Also: also})
	if err != nil {
		return 0, err
	}
	return i.Bytes(), nil
}

// Inference is a frozen network in evaluation mode for a fixed batch. It is not safe for concurrent use.
type Inference struct {
	graph     *graph.Graph
	inference engine
}

// engine is an infer.Inference or a qat.Inference.
type engine interface {
	Run(images []float32) error
	Value(v int) []float32
	Bytes() int64
	Close()
}

// Run computes the outputs of images [batch, height, width, channels], and returns two of them.
func (i *Inference) Run(images []float32) (pooled, logits []float32, err error) {
	if err := i.inference.Run(images); err != nil {
		return nil, nil, err
	}
	return i.Output(graph.Pooled), i.Output(graph.Logits), nil
}

// Output is what the last Run computed of an output, [batch, Width] or the feature map. It is nil if the network does
// not have it or nobody asked for it. It is a buffer of the Inference, valid until the next Run.
func (i *Inference) Output(o graph.Output) []float32 {
	return i.inference.Value(i.graph.Value(o))
}

// Bytes is the memory of activations, which is kept between runs.
func (i *Inference) Bytes() int64 { return i.inference.Bytes() }

// Close releases the memory. No Run may follow.
func (i *Inference) Close() { i.inference.Close() }
