package onnxgraph

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/yolo"
)

// Options say what a file does not.
type Options struct {
	Size int  // height and width of the images
	BGR  bool // the file takes blue, green and red; the graph always takes red first

	Features, Logits string // the names of their tensors; "": they are looked for
	Outputs          int    // the width of the classifier, if the file has one; 0: not known
	Classifier       bool   // the file certainly has one
	Embedding        bool   // the file has none, however narrow its output is
	Independent      bool   // the logits do not go through a softmax, so a single one stays single

	Earlier bool // features end where they did in release 0.5.0; see Model.Revised
}

// Model is a network with pooled features, a feature map, and perhaps logits.
type Model struct {
	Graph  *graph.Graph // bound to State
	State  *graph.State
	Config arch.Config

	Notes   []string // what was assumed: sentences that lack their subject, which is the file
	Sigmoid bool     // the file applies a sigmoid to its logits
	Binary  bool     // the file has one logit, which is the second of the graph's two
	Revised bool     // release 0.5.0 took the file's scores for its features, if it opened the file

	Convention yolo.Convention // of a detector

	file    *onnxfile.File
	options Options
	tensors map[string]*tensor // those of the file that are computed from the image
}

// NewModel translates a file, and finds its features and logits by the rules in docs/networks.md.
func NewModel(f *onnxfile.File, o Options) (*Model, error) {
	in, err := InputOf(f)
	if err = cmp.Or(err, checkNamed(f, "features", o.Features), checkNamed(f, "logits", o.Logits)); err != nil {
		return nil, err
	}
	if o.Size < 1 || o.Size > arch.MaxSize {
		return nil, fmt.Errorf("size is %d; it must be in 1..%d", o.Size, arch.MaxSize)
	}
	if o.BGR && in.Channels == 1 {
		return nil, errors.New("bgr is set, but the network takes grey images")
	}
	outputs := outputsOf(f, o)
	m, err := newModel(f, o, outputs)
	if err == nil || len(outputs) == 1 || outputs[0].role != asFeatures || o.Classifier || o.Logits != "" {
		return m, err
	}
	m, failed := newModel(f, o, outputs[:1]) // nothing asks for more than the features
	if failed == nil {
		m.note("is read only as far as %.200q, because of what follows: %v", outputs[0].name, err)
	}
	return m, failed
}

func newModel(f *onnxfile.File, o Options, outputs []output) (*Model, error) {
	if len(outputs) > maxOutputs {
		return nil, fmt.Errorf("it has %d outputs; to choose one, %s", len(f.Outputs), nameFeatures)
	}
	skipEndings(f, outputs)
	var names []string
	for _, out := range outputs {
		names = append(names, out.tensor)
	}
	m := &Model{file: f, options: o, tensors: map[string]*tensor{}}
	g, values, err := translate(f, o.Size, o.Size, o.BGR, names, func(n node, name string) int {
		out := outputs[slices.Index(names, name)]
		v := n.pooled(name, func(side, channels int) bool { return m.averages(out, len(outputs) == 1, side, channels) })
		if s := n.Values[v]; out.skipped != nil && s.H*s.W > 1 { // those operators are part of the network, and not its ending
			n.refuse("%v", n.checkOperators([]string{out.name}))
		}
		m.remember(n, name, v)
		return v
	})
	if err != nil {
		return nil, err
	}
	for i := range outputs {
		outputs[i].value = values[names[i]]
	}
	m.Graph, g.Name = g, arch.ONNX
	if err := m.assign(outputs); err != nil {
		return nil, err
	}
	m.State = bind(g)
	m.Config = arch.Config{Architecture: arch.ONNX, Width: 1, Outputs: g.Shape(graph.Logits).C, Size: o.Size, Channels: g.Values[0].C}
	return m, nil
}

// averages reports whether an output that is a map gives the features by its mean. A backbone's last map is coarse and has many channels.
func (m *Model) averages(o output, alone bool, side, channels int) bool {
	const leastStride = 8
	switch {
	case o.role == asLogits || o.skipped != nil:
		return false
	case o.role == asFeatures || alone && o.name == hiddenState:
		return true
	case !alone || channels < leastEmbedding || (side-1)*leastStride >= m.options.Size:
		return false
	}
	m.note("ends with a map of %d x %[1]d pixels, so its features are the means of that map's %d channels", side, channels)
	return true
}

func (m *Model) note(format string, args ...any) {
	m.Notes = append(m.Notes, fmt.Sprintf(format, args...))
}

// At is the model for images of another size, with the same State.
func (m *Model) At(size int) (*Model, error) {
	o := m.options
	if size == o.Size {
		return m, nil
	}
	o.Size = size
	other, err := NewModel(m.file, o)
	if err != nil {
		return nil, fmt.Errorf("the ONNX network takes images of %d pixels, and does not fit %d: %w", m.options.Size, size, err)
	}
	if !slices.Equal(other.State.Params, m.State.Params) || other.Graph.Shape(graph.Pooled) != m.Graph.Shape(graph.Pooled) {
		return nil, fmt.Errorf("the ONNX network fits only images of %d pixels", m.options.Size)
	}
	other.Graph, other.State = other.Graph.Bind(m.State), m.State
	for _, p := range other.Graph.Params {
		p.Data = p.Of(m.State.Params)
	}
	return other, nil
}

// Fixed reports whether the file declares the size of its images.
func (m *Model) Fixed() bool {
	in, _ := InputOf(m.file) // NewModel has checked it
	return in.Height > 0
}
