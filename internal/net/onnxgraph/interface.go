package onnxgraph

import (
	"maps"
	"slices"
	"strings"

	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
	"pupil/storage/safetensors"
)

// The keys of a file's metadata that stand for Options.Features and Options.Logits.
const (
	FeaturesKey = "pupil.features"
	LogitsKey   = "pupil.logits"
)

// maxEnding bounds the bytes of an ending, which a student keeps in its config.json.
const maxEnding = 4 << 20

// remember keeps the tensors that have been translated so far, of which an output has become a value.
func (m *Model) remember(n node, output string, value int) {
	for name, x := range n.known {
		if x != nil && x.computed && m.tensors[name] == nil {
			m.tensors[name] = x
		}
	}
	if x := m.tensors[output]; x != nil && size(x.dims) == n.Values[value].C {
		m.tensors[output] = view(value, x.dims, rowMajor(x.dims))
	}
}

// interfaceOf returns what of the file surrounds a student's graph, and the outputs that cannot be kept.
func (m *Model) interfaceOf(g *graph.Graph) (_ *graph.Interface, lacking []string) {
	f, o := m.file, m.options
	in, _ := InputOf(f) // NewModel has checked it
	face := &graph.Interface{
		Opset: f.Opset, Input: f.Inputs[0].Name, Element: onnxfile.Number(f.Inputs[0].Type), Size: in.Height, Batch: in.batch,
		ChannelsLast: in.channelsLast, BGR: o.BGR, Metadata: maps.Clone(f.Metadata),
	}
	maps.DeleteFunc(face.Metadata, func(key, _ string) bool { return strings.HasPrefix(key, "pupil.") || strings.HasPrefix(key, "image.") })
	var kept []string
	keep := func(name string) bool {
		ending, sources, ok := m.endingOf(g, append(kept, name))
		if ok = ok && len(ending) <= maxEnding; ok {
			kept, face.Ending, face.Sources = append(kept, name), ending, sources
		}
		return ok
	}
	for i, p := range f.Outputs {
		if i >= maxOutputs || !keep(p.Name) {
			lacking = append(lacking, label(p.Name))
		}
	}
	if kept == nil {
		return nil, lacking
	}
	if o.Features != "" && keep(o.Features) {
		face.Metadata[FeaturesKey] = o.Features
	}
	if o.Logits != "" && keep(o.Logits) {
		face.Metadata[LogitsKey] = o.Logits
	}
	return face, lacking
}

// endingOf encodes the part of the file that computes some tensors from a graph's outputs. It fails if they need anything else of the image.
func (m *Model) endingOf(g *graph.Graph, names []string) (encoded []byte, sources []graph.Source, ok bool) {
	f, needed := m.file, map[string]bool{}
	ending := onnxfile.Graph{Inputs: f.Inputs, Tensors: map[string]*safetensors.Tensor{}}
	ending.Outputs = slices.DeleteFunc(slices.Clone(f.Outputs), func(p onnxfile.Port) bool { return !slices.Contains(names, p.Name) })
	need := func(names []string) {
		for _, name := range names {
			if role := m.roleOf(g, m.tensors[name]); role == "" {
				needed[name] = name != ""
			} else if !slices.ContainsFunc(sources, func(s graph.Source) bool { return s.Name == name }) {
				sources = append(sources, graph.Source{Name: name, Role: role, Dims: m.tensors[name].dims, Element: onnxfile.Number(m.typeOf(name))})
			}
			if t := f.Tensors[name]; t != nil {
				ending.Tensors[name] = t
			}
		}
	}
	need(names)
	for _, n := range slices.Backward(f.Nodes) {
		if !slices.ContainsFunc(n.Out, func(name string) bool { return needed[name] }) {
			continue
		}
		// Another domain would have to be imported, and a subgraph can read any tensor.
		if strings.Contains(n.Operator, ".") || slices.Contains([]string{"If", "Loop", "Scan"}, n.Operator) ||
			n.Operator != "Shape" && slices.Contains(n.In, f.Inputs[0].Name) {
			return nil, nil, false
		}
		ending.Nodes = append(ending.Nodes, n)
		need(n.In)
	}
	slices.Reverse(ending.Nodes)
	return ending.Encode(), sources, true
}

// roleOf says which of a graph's outputs a tensor is; "": none.
func (m *Model) roleOf(g *graph.Graph, x *tensor) graph.Role {
	if x == nil || size(x.dims) != g.Values[x.value].Len() {
		return ""
	}
	s, loops := g.Values[x.value], runs(x.dims, x.strides)
	inOrder := len(loops) == 0 || len(loops) == 1 && loops[0].Step == 1
	for _, role := range []graph.Role{graph.AsLogits, graph.AsFeatures, graph.AsUnnormalized} {
		if inOrder && s.Len() == s.C && x.value == g.ValueAs(role) {
			return role
		}
	}
	switch {
	case m.Binary && x.value == g.Maker(g.Value(graph.Logits)).In[0]:
		return graph.AsMargin
	case x.value != g.Value(graph.FeatureMap) || g.Maker(g.Value(graph.Pooled)).Type != graph.Mean: // training would not preserve its meaning
	case inOrder && slices.Equal(x.dims, []int{1, s.H, s.W, s.C}):
		return graph.AsPixels
	case slices.Equal(x.dims, []int{1, s.C, s.H, s.W}) && slices.Equal(x.strides[1:], []int{1, s.W * s.C, s.C}):
		return graph.AsPlanes
	}
	return ""
}

// typeOf is the type of a computed tensor: that of the last cast before it, or else the input's.
func (m *Model) typeOf(name string) safetensors.DType {
	for _, n := range slices.Backward(m.file.Nodes) {
		if !slices.Contains(n.Out, name) {
			continue
		}
		if n.Operator == "Cast" {
			return onnxfile.Type(node{Node: &n}.integer("to", 0))
		}
		if i := slices.IndexFunc(n.In, func(in string) bool { return m.tensors[in] != nil }); i >= 0 {
			name = n.In[i]
		}
	}
	if t := m.file.Inputs[0].Type; floating(t) {
		return t
	}
	return safetensors.F32
}
