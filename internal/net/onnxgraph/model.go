package onnxgraph

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/net/arch"
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
)

// Options say what a file does not.
type Options struct {
	Size       int  // height and width of the images
	BGR        bool // the file takes blue, green and red; the graph always takes red first
	Classifier bool // the output is logits, not features
}

// Model is a network with pooled features, a feature map, and perhaps logits.
type Model struct {
	Graph  *graph.Graph // bound to State
	State  *graph.State
	Config arch.Config

	file    *onnxfile.File
	options Options
}

// NewModel translates a file with a single output, or with outputs that are named features and logits. A single output is the features, unless it is
// named logits, or ends with a softmax, or the options say so. A classifier's features are then what its linear layers take.
func NewModel(f *onnxfile.File, o Options) (*Model, error) {
	features, logits, err := roles(f, o.Classifier)
	if err != nil {
		return nil, err
	}
	if o.Size < 1 || o.Size > arch.MaxSize {
		return nil, fmt.Errorf("size is %d; it must be in 1..%d", o.Size, arch.MaxSize)
	}
	if in, _ := InputOf(f); o.BGR && in.Channels == 1 {
		return nil, errors.New("bgr is set, but the network takes grey images")
	}
	net, err := translate(f, o.Size, o.Size, o.BGR, slices.DeleteFunc([]string{features, logits}, func(name string) bool { return name == "" }))
	if err != nil {
		return nil, err
	}
	g := net.Graph
	for name, v := range net.Outputs {
		if s := g.Values[v]; s.H*s.W > 1 || s.C > arch.MaxOutputs {
			return nil, fmt.Errorf("its output %.60q has %d x %d x %d numbers for an image, but a model's is a vector of at most %d; export it with its pooling",
				name, s.H, s.W, s.C, arch.MaxOutputs)
		}
	}
	if err := assign(g, net.Outputs[features], net.Outputs[logits]); err != nil {
		return nil, err
	}
	g.Name = arch.ONNX
	c := arch.Config{Architecture: arch.ONNX, Width: 1, Outputs: g.Shape(graph.Logits).C, Size: o.Size, Channels: g.Values[0].C}
	return &Model{Graph: g, State: net.State, Config: c, file: f, options: o}, nil
}

// roles are the names of the outputs that are features and logits; "": none is.
func roles(f *onnxfile.File, classifier bool) (features, logits string, err error) {
	var names []string
	for _, p := range f.Outputs {
		names = append(names, p.Name)
	}
	named := func(wanted ...string) string {
		if i := slices.IndexFunc(wanted, func(name string) bool { return slices.Contains(names, name) }); i >= 0 {
			return wanted[i]
		}
		return ""
	}
	features, logits = named(encode.Features, "pooler_output"), named(encode.Logits, encode.Probabilities)
	switch {
	case len(names) == 1 && names[0] != "" && (classifier || logits != ""):
		return "", names[0], nil
	case len(names) == 1 && names[0] != "":
		return names[0], "", nil
	case features == "" && logits == "":
		return "", "", fmt.Errorf("it has %d outputs (%s), but a model has one, or outputs that are named %s and %s", len(names),
			label(strings.Join(names, ", ")), encode.Features, encode.Logits)
	}
	return features, logits, nil
}

// assign names a graph's outputs, given the values of the file's; 0: it has no such output.
func assign(g *graph.Graph, features, logits int) error {
	makers := map[int]graph.Op{}
	for _, o := range g.Ops {
		makers[o.Out] = o
	}
	if logits == 0 && makers[features].Type == graph.Softmax {
		features, logits = 0, features
	}
	if makers[logits].Type == graph.Softmax {
		logits = makers[logits].In[0]
	}
	if features == 0 {
		if features = classified(makers, logits); features == 0 || g.Values[features].H*g.Values[features].W > 1 {
			return errors.New("its classifier does not end with a linear layer or a pool, so its features cannot be found")
		}
	}
	g.Outputs[graph.Pooled], g.Outputs[graph.FeatureMap] = features, features
	if logits > 0 {
		g.Outputs[graph.Logits] = logits
	}
	for v := features; v > 0; v = makers[v].In[0] {
		if s := g.Values[v]; s.H == s.W && s.H > 1 {
			g.Outputs[graph.FeatureMap] = v
			break
		}
	}
	g.Ops = g.Prune(features, logits).Ops
	return nil
}

// classified is the value that a classifier takes: the mean of a map if only linear layers follow that, else the last linear layer's input; 0: none.
func classified(makers map[int]graph.Op, logits int) int {
	v := logits
	for makers[v].Type == graph.Linear {
		v = makers[v].In[0]
	}
	switch {
	case makers[v].Type == graph.Mean:
		return v
	case v == logits:
		return 0
	}
	return makers[logits].In[0]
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

// Features is the width of the pooled features.
func (m *Model) Features() int { return m.Graph.Shape(graph.Pooled).C }
