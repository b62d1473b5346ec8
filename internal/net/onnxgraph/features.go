package onnxgraph

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
)

// A linear layer may give scores or an embedding, and only its width hints at which. Embeddings have widths such as 128, 192 and 512.
const (
	leastEmbedding = 32
	usualEmbedding = 64 // divides the width
)

const nameFeatures = `add "features": "NAME" to config.json`

// ending decides where a model's features end, and what its logits are. No other code does.
type ending struct {
	*Model
	makers map[int]graph.Op // by value
}

// assign names the outputs of the model's graph, and drops the operations that these do not need.
func (m *Model) assign(outputs []output) error {
	g, e := m.Graph, ending{m, map[int]graph.Op{}}
	for _, o := range g.Ops {
		e.makers[o.Out] = o
	}
	byRole, err := e.sorted(outputs)
	if err != nil {
		return err
	}
	features, err := e.features(byRole)
	if err != nil {
		return err
	}
	g.Outputs[graph.Pooled], g.Outputs[graph.FeatureMap] = features, features
	for v := features; v > 0; v = e.makers[v].In[0] {
		if s := g.Values[v]; s.H == s.W && s.H > 1 {
			g.Outputs[graph.FeatureMap] = v
			break
		}
	}
	if list := byRole[asLogits]; len(list) == 1 {
		g.Outputs[graph.Logits] = list[0].value
		if e.width(list[0].value) == 1 && !m.options.Independent && (m.Sigmoid || m.options.Outputs == 2) {
			// The softmax of 0 and z is 1 - sigmoid(z) and sigmoid(z).
			two := graph.Op{Type: graph.Linear, Name: "two classes", In: []int{list[0].value}, Weight: weight([]float32{0, 1}, 2, 1, 1, 1), Bias: vector(0, 2)}
			g.Outputs[graph.Logits], m.Binary = e.add(two, 2), true
		}
	} else if len(list) > 1 {
		e.note(`has several classifiers, %s; to predict with one, add "logits": "NAME" to config.json`, e.listed(list))
	}
	g.Ops = g.Prune(g.ValuesOf(graph.Pooled, graph.Logits)...).Ops
	return nil
}

// sorted groups the outputs that are vectors by their roles. Each value appears once in a role.
func (e ending) sorted(outputs []output) (map[role][]output, error) {
	byRole := map[role][]output{}
	for i, o := range outputs {
		if s := e.Graph.Values[o.value]; e.isVector(o.value) && s.C <= arch.MaxOutputs {
			o = e.decide(o, len(outputs) == 1)
			if !slices.ContainsFunc(byRole[o.role], func(other output) bool { return other.value == o.value }) {
				byRole[o.role] = append(byRole[o.role], o)
			}
		} else if o.role != undecided || len(byRole) == 0 && i == len(outputs)-1 {
			return nil, fmt.Errorf("its output %.200q has %d x %d x %d numbers for an image, but a model's is a vector of at most %d; "+
				"export it with its pooling, or to use the mean of a map, %s", o.name, s.H, s.W, s.C, arch.MaxOutputs, nameFeatures)
		}
	}
	return byRole, nil
}

// decide gives an output the role that its last operations show. The value of logits is the one before their softmax or sigmoid.
func (e ending) decide(o output, alone bool) output {
	if o.role == asFeatures && e.options.Features != "" {
		return o
	}
	scores, squash := e.unsquashed(o.value)
	input, open := e.classified(scores), o.role == undecided && !e.options.Embedding && !e.options.Earlier
	switch {
	case o.role == asFeatures && !alone:
		return o
	case o.role == asLogits, e.makers[o.value].Type == graph.Softmax, input > 0 && e.width(scores) == e.options.Outputs:
	case slices.ContainsFunc(o.skipped, func(operator string) bool { return slices.Contains(decisions, operator) }):
	case open && input > 0 && (squash != "" || e.width(scores) == 1 && e.options.Outputs == 2):
		e.Revised = true
	case open && input > 0 && e.few(scores, input):
		o.role, e.Revised = asScores, true
		return o
	default:
		return o
	}
	o.role, o.value, e.Sigmoid = asLogits, scores, e.Sigmoid || squash == graph.Sigmoid
	return o
}

// features chooses the output that is named as the features, or else the only one that can be an embedding, or else what the classifiers take.
func (e ending) features(byRole map[role][]output) (int, error) {
	heads, list := slices.Concat(byRole[asLogits], byRole[asScores]), byRole[asFeatures]
	if list == nil {
		list = e.embeddings(byRole[undecided], heads)
	}
	if len(list) > 1 {
		return 0, fmt.Errorf("several of its outputs could be the features: %s; to choose one, %s", e.listed(list), nameFeatures)
	}
	if len(list) == 1 {
		e.noteDoubts(list[0])
		return list[0].value, nil
	}
	features := e.classified(heads[0].value)
	if features == 0 {
		return 0, errors.New("its classifier does not end with a linear layer or a pool, so its features cannot be found; to name their tensor, " + nameFeatures)
	}
	if slices.ContainsFunc(heads, func(o output) bool { return e.classified(o.value) != features }) {
		return 0, fmt.Errorf("its outputs %s are scores of different features; to name the tensor of the features, %s", e.listed(heads), nameFeatures)
	}
	if !e.isVector(features) {
		features, e.Revised = e.add(graph.Op{Type: graph.Mean, Name: "features", In: []int{features}}, e.width(features)), true
	}
	if o := heads[0]; o.role == asScores {
		e.note(`ends with only %s, like a classifier, so its features are the %d before its last layer. To predict with it, name its `+
			`"classes" in config.json; if it gives an embedding, add "features": %.200q`, plural.Count(e.width(o.value), "number"), e.width(features), o.name)
	}
	return features, nil
}

// embeddings leaves out the outputs that add nothing to another: a length, the logits of probabilities, and an embedding before its norm.
func (e ending) embeddings(list, heads []output) []output {
	all := slices.Concat(list, heads)
	return slices.DeleteFunc(list, func(o output) bool {
		return slices.ContainsFunc(all, func(other output) bool {
			if e.width(o.value) == 1 && e.width(other.value) > 1 {
				return true
			}
			v := other.value
			for v > o.value && e.Graph.Values[v].Len() == e.width(o.value) && !e.makers[v].Filters() {
				v = e.makers[v].In[0]
			}
			return v == o.value && (other.value != o.value || other.role != undecided)
		})
	})
}

// noteDoubts says what is assumed in taking an output for the features.
func (e ending) noteDoubts(o output) {
	if len(o.skipped) > 0 {
		e.note("ends with %s, which Pupil leaves out of its features", strings.Join(o.skipped, ", "))
	}
	if width := e.width(o.value); o.role == undecided && !e.options.Embedding &&
		(width == 1 || width == 1000 || width%usualEmbedding != 0 && e.makers[o.value].Type == graph.Linear) {
		e.note(`has %s, which Pupil uses as features; if it is a classifier, add "outputs": %d to config.json`, plural.Count(width, "output"), width)
	}
}

// unsquashed returns what a softmax or a sigmoid takes, if a value is its result, perhaps clipped or in percent. Otherwise it returns the value.
func (e ending) unsquashed(value int) (int, graph.Type) {
	for o := e.makers[value]; ; o = e.makers[o.In[0]] {
		switch {
		case o.Type == graph.Softmax, o.Type == graph.Sigmoid:
			return o.In[0], o.Type
		case o.Type == graph.Clamp:
		case o.Type != graph.Rescale || o.Weight.Data[0] <= 0 || slices.Min(o.Weight.Data) != slices.Max(o.Weight.Data):
			return value, ""
		}
	}
}

// trailing are the operations that may follow a classifier's last layer: activations, and the choice of some scores.
var trailing = []graph.Type{graph.Activate, graph.PReLU, graph.Clamp, graph.Rescale, graph.Sigmoid, graph.Tanh, graph.Softmax, graph.Crop}

// classified is the value that a classifier takes: the mean of a map if only linear layers follow that, else the last linear layer's input; 0: none.
// Where a convolution makes a few scores, and a pool at most follows, the result is that convolution's input.
func (e ending) classified(logits int) int {
	for slices.Contains(trailing, e.makers[logits].Type) && e.isVector(e.makers[logits].In[0]) {
		logits = e.makers[logits].In[0]
	}
	last, v := e.makers[logits], logits
	if last.Type == graph.Mean || last.Type == graph.MaxPool {
		last = e.makers[last.In[0]]
	}
	if last.Type == graph.Conv && (last.Size == 1 || last.Act == "") && last.In[0] > 0 && e.few(logits, last.In[0]) && !e.options.Earlier {
		return last.In[0]
	}
	for e.makers[v].Type == graph.Linear {
		v = e.makers[v].In[0]
	}
	switch {
	case e.makers[v].Type == graph.Mean, e.makers[logits].Type == graph.MaxPool:
		return v
	case v == logits:
		return 0
	}
	return e.makers[logits].In[0]
}

// few reports whether layers narrow their input to fewer numbers than an embedding has.
func (e ending) few(value, input int) bool {
	return e.width(value) < min(leastEmbedding, e.width(input))
}

func (e ending) width(value int) int     { return e.Graph.Values[value].C }
func (e ending) isVector(value int) bool { return e.Graph.Values[value].Len() == e.width(value) }

// add appends an operation that makes a vector, and returns its value.
func (e ending) add(o graph.Op, width int) int {
	b := graph.Builder{Graph: e.Graph}
	o.Out = b.Op(o, graph.Shape{H: 1, W: 1, C: width})
	e.makers[o.Out] = o
	return o.Out
}

func (e ending) listed(outputs []output) string {
	var parts []string
	for _, o := range outputs {
		parts = append(parts, fmt.Sprintf("%.200q (%s)", o.name, plural.Count(e.width(o.value), "number")))
	}
	return strings.Join(parts, ", ")
}
