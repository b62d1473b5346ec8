package qat

import (
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
	"pupil/internal/net/integer"
)

// Frozen is a trained student's integer network. It is immutable, and any number of Inferences share it.
type Frozen struct {
	student    Student
	net        *integer.Network
	projection graph.Op // of the pooled features, which stays in float32; zero: there is none
}

// Freeze rounds weights that have their Ranges.
func (s Student) Freeze(weights *graph.State) (*Frozen, error) {
	g := s.Graph.Bind(weights)
	net, err := integer.New(g, integer.Config{Ranges: weights.Ranges, Boxes: s.Boxes})
	if err != nil {
		return nil, err
	}
	f := &Frozen{student: s, net: net}
	if o := g.Maker(g.Value(graph.Projection)); slices.Contains(o.In, g.Value(graph.Pooled)) {
		f.projection = o
	}
	return f, nil
}

// Inference is infer.Inference for the outputs of an integer network. It is not safe for concurrent use.
type Inference struct {
	*Frozen
	batch       int
	interpreter *integer.Interpreter
	values      map[int][]float32
	ws          kernel.Workspace
}

// NewInference returns an Inference for batches of some size.
func (f *Frozen) NewInference(batch int) *Inference {
	return &Inference{Frozen: f, batch: batch, interpreter: f.net.NewInterpreter()}
}

// Run computes normalised images [batch, height, width, channels].
func (i *Inference) Run(images []float32) error {
	g := i.student.Graph
	if i.interpreter == nil {
		return backend.ErrClosed
	}
	if err := backend.CheckImages(images, i.batch, g.Values[0]); err != nil {
		return err
	}
	i.values = map[int][]float32{}
	add := func(o graph.Output, x []float32) { i.values[g.Value(o)] = append(i.values[g.Value(o)], x...) }
	for image := range slices.Chunk(images, g.Values[0].Len()) {
		logits, features := i.interpreter.Run(i.student.Pixels(image))
		if g.Maker(g.Value(graph.Pooled)).Type == graph.Normalize { // which the integer network leaves to its user
			kernel.UnitLength(features, features)
		}
		add(graph.Logits, logits)
		add(graph.Pooled, features)
		if p := i.projection; p.Weight != nil {
			y := slices.Clone(p.Bias.Data)
			kernel.Gemm(false, false, 1, len(y), len(features), features, len(features), p.Weight.Data, len(y), true, y, len(y), &i.ws)
			add(graph.Projection, y)
		}
	}
	return nil
}

// Value is what the last Run computed of the logits, the pooled features or their projection, and else nil.
func (i *Inference) Value(v int) []float32 { return i.values[v] }

// Bytes is about the memory of activations: the inputs and the output of the largest operation.
func (i *Inference) Bytes() (most int64) {
	g := i.net.Graph
	for _, o := range g.Ops {
		most = max(most, 4*int64(len(o.In)*g.Values[o.In[0]].Len()+g.Values[o.Out].Len()))
	}
	return most
}

// Close releases the memory. No Run may follow.
func (i *Inference) Close() { i.interpreter, i.values = nil, nil }
