package onnxgraph

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
)

// role is what a tensor is to a model.
type role int

const (
	undecided role = iota
	asFeatures
	asLogits
	asScores // too few numbers to be features, but not known to be logits
)

// output is a tensor that a model may take its features or its logits from.
type output struct {
	name    string
	role    role
	tensor  string   // what is translated: the output itself, or what the skipped operators take
	skipped []string // the operators between the two
	value   int
}

// Outputs with these names need no guess. The first two lists are in the order of preference.
var (
	featureNames   = []string{encode.Features, "pooler_output"}
	logitNames     = []string{encode.Logits, encode.Probabilities}
	embeddingNames = []string{"embedding", "embeddings", "image_embeds", "feature"}
)

// hiddenState is transformers' name for a backbone's last map, which is all that optimum exports of a ResNet.
const hiddenState = "last_hidden_state"

// outputsOf lists the tensors to translate, with the roles that their names and the options give them.
func outputsOf(f *onnxfile.File, o Options) (list []output) {
	var names []string
	for _, p := range f.Outputs {
		names = append(names, p.Name)
	}
	named := func(wanted []string) string {
		if i := slices.IndexFunc(wanted, func(name string) bool { return slices.Contains(names, name) }); i >= 0 {
			return wanted[i]
		}
		return ""
	}
	features, logits := cmp.Or(o.Features, named(featureNames)), cmp.Or(o.Logits, named(logitNames))
	if logits == "" && len(names) == 1 && o.Classifier {
		features, logits = o.Features, names[0]
	}
	complete := logits != "" || features != "" && o.Features == "" && o.Outputs == 0
	if !complete {
		features = cmp.Or(features, named(embeddingNames))
	}
	if features != "" {
		list = append(list, output{name: features, role: asFeatures})
	}
	if logits != "" {
		list = append(list, output{name: logits, role: asLogits})
	}
	for _, name := range names {
		if !complete && (features == "" || name != features) {
			list = append(list, output{name: name})
		}
	}
	return list
}

// A model can do without the activations and decisions that follow its last layer, even those that Pupil cannot compute.
var (
	layers      = []string{"Conv", "Gemm", "MatMul", "MaxPool", "AveragePool", "GlobalMaxPool", "GlobalAveragePool"}
	decisions   = []string{"Softmax", "LogSoftmax", "ReduceLogSumExp", "Hardmax", "ArgMax", "TopK"}
	activations = []string{
		"Softplus", "Softsign", "Elu", "Selu", "Celu", "Mish", "Swish", "ThresholdedRelu", "Exp", "Log", "Sign", "Round",
		"Greater", "GreaterOrEqual", "Less", "LessOrEqual",
		"And", "Bitcast", "BitwiseAnd", // Keras looks for negative zeros before an ArgMax
	}
)

// skipEndings sets each output's tensor. ONNX lists a node after those that make its inputs.
func skipEndings(f *onnxfile.File, outputs []output) {
	known := operators()
	computable := map[string]bool{f.Inputs[0].Name: true} // has the tensors that depend on the image's pixels
	for _, n := range f.Nodes {
		depends, can := false, known[n.Operator] != nil
		for _, name := range n.In {
			if ok, found := computable[name]; found && n.Operator != "Shape" {
				depends, can = true, can && ok
			}
		}
		for _, name := range n.Out {
			if depends && name != "" {
				computable[name] = can
			}
		}
	}
	for i := range outputs {
		o := &outputs[i]
		if o.tensor = o.name; !computable[o.name] {
			o.skipEnding(f, known, computable)
		}
	}
}

// skipEnding goes back to the last computable tensor that determines the output by itself, unless a layer comes first.
func (o *output) skipEnding(f *onnxfile.File, known map[string]operator, computable map[string]bool) {
	needed, skipped := map[string]bool{o.name: true}, []string(nil)
	for _, n := range slices.Backward(f.Nodes) {
		if !slices.ContainsFunc(n.Out, func(name string) bool { return needed[name] }) {
			continue
		}
		if slices.Contains(layers, n.Operator) || known[n.Operator] == nil && !slices.Contains(decisions, n.Operator) && !slices.Contains(activations, n.Operator) {
			return
		}
		if !slices.Contains(skipped, n.Operator) {
			skipped = slices.Insert(skipped, 0, n.Operator)
		}
		for _, name := range n.Out {
			delete(needed, name)
		}
		last := ""
		for _, name := range n.In {
			if _, depends := computable[name]; depends {
				needed[name], last = true, name
			}
		}
		if len(needed) == 1 && computable[last] {
			o.tensor, o.skipped = last, skipped
			return
		}
	}
}

// pooled is the value of a model's output. A square map is averaged over its pixels if average says so for its side and channels.
func (n node) pooled(name string, average func(side, channels int) bool) int {
	x := n.get(name)
	if !x.computed || x.value == 0 {
		return n.output(name) // which says what is wrong
	}
	if d := x.dims; len(d) == 4 && d[0] == 1 && d[2] > 1 {
		first, last := d[2] == d[3], d[1] == d[2] // where the channels can be
		if last && (!first || x.strides[3] == 1) {
			x, first = n.transposed(x, []int{0, 3, 1, 2}), true
		}
		if first && average(x.dims[2], x.dims[1]) {
			x = n.mean(x, from(2, 4))
		}
	}
	if width := size(x.dims); slices.Contains(x.dims, width) {
		return n.arrange(x, subset.All(len(x.dims)), graph.Shape{H: 1, W: 1, C: width})
	}
	return n.output(name)
}

// checkNamed returns an error unless the file computes the tensor that a key of config.json names.
func checkNamed(f *onnxfile.File, key, name string) error {
	if name == "" {
		return nil
	}
	var names []string
	for _, n := range f.Nodes {
		if slices.Contains(n.Out, name) {
			return nil
		}
		if len(n.Out) > 0 && n.Operator != "Constant" {
			names = append(names, fmt.Sprintf("%.200q (%s)", n.Out[0], label(n.Operator)))
		}
	}
	return fmt.Errorf("config.json has %q: %.200q, but the network computes no such tensor; its last ones are %s", key, name,
		strings.Join(names[max(0, len(names)-8):], ", "))
}
