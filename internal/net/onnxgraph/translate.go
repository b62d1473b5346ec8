package onnxgraph

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
	"pupil/storage/safetensors"
)

// Network is a translated file.
type Network struct {
	Graph *graph.Graph // bound to State
	State *graph.State

	// Outputs are the values of the file's outputs, by name. An output [N, C, H, W] is the map [H, W, C]. Any other has its elements in the file's
	// order, so one that the file has transposed to [N, H, W, C] and reshaped is that map too.
	Outputs map[string]int
}

// Input describes the images that a file takes.
type Input struct {
	Height, Width int // 0: any
	Channels      int

	batch        int // 0: any
	channelsLast bool
}

// oldestOpset is the first version whose operators broadcast as NumPy does.
const oldestOpset = 7

// InputOf returns an error unless a file takes one batch of images, [N, C, H, W] or [N, H, W, C].
func InputOf(f *onnxfile.File) (Input, error) {
	if f.Opset < oldestOpset {
		return Input{}, fmt.Errorf("it has opset %d, and Pupil reads %d and later; convert it with onnx.version_converter", f.Opset, oldestOpset)
	}
	if len(f.Inputs) != 1 {
		return Input{}, fmt.Errorf("it has %s, but a network for images has one", plural.Count(len(f.Inputs), "input"))
	}
	p, colours := f.Inputs[0], func(n int) bool { return n == 1 || n == 3 }
	switch d := withChannels(f); {
	case !floating(p.Type) && p.Type != safetensors.U8:
		return Input{}, fmt.Errorf("its input %.60q is neither floating point nor uint8", p.Name)
	case len(d) == 4 && colours(d[1]):
		return Input{Height: d[2], Width: d[3], Channels: d[1], batch: d[0]}, nil
	case len(d) == 4 && colours(d[3]):
		return Input{Height: d[1], Width: d[2], Channels: d[3], batch: d[0], channelsLast: true}, nil
	}
	return Input{}, fmt.Errorf("its input %.60q has the shape %.60s, but images have [N, C, H, W] or [N, H, W, C], with 1 or 3 channels", p.Name, fmt.Sprint(p.Dims))
}

// withChannels is the shape of a file's input. If that leaves the channels free, as optimum does, the first convolution says how many there are.
// They come last if a transposition precedes that convolution.
func withChannels(f *onnxfile.File) []int {
	dims, axis, pixels := f.Inputs[0].Dims, 1, map[string]bool{f.Inputs[0].Name: true}
	if len(dims) != 4 || dims[3] == 1 || dims[3] == 3 {
		return dims
	}
	for _, n := range f.Nodes {
		switch {
		case n.Operator == "Shape" || !slices.ContainsFunc(n.In, func(name string) bool { return pixels[name] }):
			continue
		case n.Operator == "Transpose" && slices.Equal(n.Attributes["perm"].Numbers, []float64{0, 3, 1, 2}):
			axis = 3
		case n.Operator == "Conv" && len(n.In) > 1 && dims[axis] == 0:
			if filters := f.Tensors[n.In[1]]; filters != nil && len(filters.Shape) == 4 {
				return with(dims, axis, filters.Shape[1]*node{Node: &n}.integer("group", 1))
			}
			return with(dims, axis, 3) // translation checks this against the filters
		case n.Operator == "Conv":
			return dims
		}
		for _, name := range n.Out {
			pixels[name] = name != ""
		}
	}
	return dims
}

// Translate translates all outputs of a file for images of a size, whichever size the file declares.
func Translate(f *onnxfile.File, height, width int) (*Network, error) {
	var names []string
	for _, p := range f.Outputs {
		names = append(names, p.Name)
	}
	g, values, err := translate(f, height, width, false, names, node.output)
	if err != nil {
		return nil, err
	}
	return &Network{Graph: g, State: bind(g), Outputs: values}, nil
}

// translate returns an unbound graph, and the values that read makes of some tensors. With bgr the file takes blue first, and the graph red.
func translate(f *onnxfile.File, height, width int, bgr bool, outputs []string, read func(node, string) int) (_ *graph.Graph, _ map[string]int, err error) {
	in, err := InputOf(f)
	if err != nil {
		return nil, nil, err
	}
	t := &translator{Builder: graph.NewBuilder(height, in.Channels), file: f, batch: in.batch, operators: operators(), allowance: allowance(f)}
	t.Values[0].W = width
	if f.Metadata["task"] == "detect" {
		t.operators["Exp"] = node.exponential
	}
	top := t.scope(&f.Graph, nil)
	if err := top.checkOperators(outputs); err != nil {
		return nil, nil, err
	}
	defer catch(&err)
	top.known[f.Inputs[0].Name] = top.root().image(in, bgr)
	values := map[string]int{}
	for _, name := range outputs {
		values[name] = read(top.root(), name)
	}
	g := merge(t.Graph, slices.Collect(maps.Values(values)))
	return g, values, checkCost(g)
}

// translator builds a graph in which operation i makes value i+1.
type translator struct {
	*graph.Builder
	file      *onnxfile.File
	batch     int // that the file declares; 0: any
	operators map[string]operator
	allowance int64 // see spend
	attends   bool  // two computed tensors may be multiplied, which is too slow for a whole transformer
}

// operator returns an output of a node.
type operator func(n node) *tensor

// scope is a graph of the file. Its tensors are translated when they are first asked for, so a pattern can pass over the nodes within it.
type scope struct {
	*translator
	source *onnxfile.Graph
	makers map[string]*onnxfile.Node
	known  map[string]*tensor // nil: it is being translated
	outer  *scope
}

func (t *translator) scope(g *onnxfile.Graph, outer *scope) *scope {
	s := &scope{translator: t, source: g, makers: map[string]*onnxfile.Node{}, known: map[string]*tensor{}, outer: outer}
	for i := range g.Nodes {
		for _, name := range g.Nodes[i].Out {
			s.makers[name] = &g.Nodes[i]
		}
	}
	delete(s.makers, "")
	return s
}

// root stands for the file itself, where a node is needed.
func (s *scope) root() node { return node{scope: s, Node: &onnxfile.Node{}} }

// checkOperators names all unknown operators that some outputs need.
func (s *scope) checkOperators(outputs []string) error {
	seen, unknown := map[*onnxfile.Node]bool{}, map[string]bool{}
	for names := slices.Clone(outputs); len(names) > 0; names = names[1:] {
		if n := s.makers[names[0]]; n != nil && !seen[n] {
			seen[n], names = true, append(names, n.In...)
			if s.operators[n.Operator] == nil {
				unknown[label(n.Operator)] = true
			}
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	list, advice := slices.Sorted(maps.Keys(unknown)), "Pupil reads convolutional networks from ONNX, and only the vision transformers in docs/teachers.md from their original weights"
	if slices.ContainsFunc(list, func(name string) bool { return strings.Contains(strings.ToLower(name), "quantize") }) {
		advice = "the file is quantized, so give its version in floating point, which Pupil can quantize itself"
	}
	noun := "operator"
	if len(list) > 1 {
		noun += "s"
	}
	return fmt.Errorf("it has the unsupported %s %s; %s", noun, strings.Join(list[:min(len(list), 12)], ", "), advice)
}

// label is a name from the file, as it can be printed.
func label(name string) string { return plain.Text(fmt.Sprintf("%.80s", name)) }

// get is the tensor of a name, which n reads.
func (n node) get(name string) *tensor {
	for s := n.scope; s != nil; s = s.outer {
		if x, ok := s.known[name]; ok {
			n.require(x != nil, "the tensor %.60q depends on itself", name)
			return x
		}
		if stored := s.source.Tensors[name]; stored != nil {
			return n.stored(stored)
		}
		if maker := s.makers[name]; maker != nil {
			next, translate := node{s, maker, slices.Index(maker.Out, name)}, s.operators[maker.Operator]
			next.spend(len(maker.In) + len(maker.Out) + nodeCost)
			next.require(translate != nil, "the operator is not supported")
			next.require(next.result == 0 || slices.Contains([]string{"Split", "Loop", "If"}, maker.Operator), "only its first output is supported")
			s.known[name] = nil
			s.known[name] = translate(next)
			return s.known[name]
		}
	}
	n.refuse("nothing makes the tensor %.60q", name)
	return nil
}

// image is the file's input.
func (n node) image(in Input, bgr bool) *tensor {
	v, s := 0, n.Values[0]
	n.checkShape(s)
	if bgr {
		swap := []float32{0, 0, 1, 0, 1, 0, 1, 0, 0}
		v = n.add(graph.Op{
			Type: graph.Conv, Name: "bgr", In: []int{0}, Size: 1, Stride: 1, Weight: weight(swap, 3, 3, 1, 1), Bias: vector(0, 3),
		}, s)
	}
	if in.channelsLast {
		return laid(v, []int{1, s.H, s.W, s.C}, []int{0, 1, 2, 3})
	}
	return n.planes(v)
}

// output is the value of one of the file's outputs.
func (n node) output(name string) int {
	x := n.get(name)
	n.require(x.computed && x.value > 0, "the output %.60q is not computed from the image", name)
	if len(x.dims) == 4 && x.dims[0] == 1 {
		return n.asMap(x)
	}
	if s := n.Values[x.value]; s.Len() == size(x.dims) && (len(x.dims) > 2 || s.H*s.W == 1) {
		return n.arrange(x, subset.All(len(x.dims)), s)
	}
	return n.arrange(x, subset.All(len(x.dims)), graph.Shape{H: 1, W: 1, C: size(x.dims)})
}

// bind lists the tensors of a graph's operations as its parameters, and moves their values into a state.
func bind(g *graph.Graph) *graph.State {
	b, total := graph.Builder{Graph: g}, 0
	for _, o := range g.Ops {
		total += len(data(o.Weight)) + len(data(o.Bias))
	}
	state := &graph.State{Params: make([]float32, total)}
	move := func(p *graph.Param, name string, kind graph.Kind) *graph.Param {
		if p == nil {
			return nil
		}
		moved := b.Param(name, kind, graph.Init{}, p.Shape...)
		moved.Data = moved.Of(state.Params)
		copy(moved.Data, p.Data)
		return moved
	}
	for i := range g.Ops {
		o := &g.Ops[i]
		o.Weight, o.Bias = move(o.Weight, o.Name+".weight", graph.Weight), move(o.Bias, o.Name+".bias", graph.Bias)
	}
	return state
}

func data(p *graph.Param) []float32 {
	if p == nil {
		return nil
	}
	return p.Data
}
