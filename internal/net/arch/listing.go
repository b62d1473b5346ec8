package arch

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/net/graph"
)

// Listing is the design of a network with folded norms that belongs to no family, as JSON. Every such network can be trained.
// It is text so that a Config stays comparable.
type Listing string

// MarshalJSON writes the listing as an object.
func (l Listing) MarshalJSON() ([]byte, error) { return []byte(l), nil }

// UnmarshalJSON takes any JSON, which New checks.
func (l *Listing) UnmarshalJSON(data []byte) error {
	var text bytes.Buffer
	err := json.Compact(&text, data)
	*l = Listing(text.String())
	return err
}

// listing is a decoded Listing. Value 0 is the image, and layer i makes value i+1. The layers after the features are the classifier.
type listing struct {
	Layers     []layer          `json:"layers"`
	FeatureMap int              `json:"feature_map"`
	Features   int              `json:"features"`
	Outputs    int              `json:"outputs"` // the width of the last layer, if that gives logits
	Interface  *graph.Interface `json:"interface,omitempty"`
}

const maxLayers = 10_000

func (l Listing) decode() (d listing, err error) {
	decoder := json.NewDecoder(strings.NewReader(string(l)))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&d); err != nil {
		return d, fmt.Errorf("graph is damaged, or from a later version: %w", err)
	}
	if d.FeatureMap < 1 || d.FeatureMap > d.Features || d.Features > len(d.Layers) || len(d.Layers) > maxLayers {
		return d, fmt.Errorf("graph needs 1 <= feature_map <= features <= its number of layers <= %d", maxLayers)
	}
	return d, nil
}

func (d listing) encode() Listing {
	text, _ := json.Marshal(d) // it has only numbers and texts
	return Listing(text)
}

// List returns the Config and the weights of a bound graph whose norms are folded. Its error names the operations that cannot be trained.
func List(g *graph.Graph, keep *graph.Interface) (Config, *graph.State, error) {
	ops := g.Prune(g.Value(graph.Pooled)).Ops
	ops = append(ops, g.Prune(g.Value(graph.Logits)).Ops...)
	d, state, at := listing{Outputs: g.Shape(graph.Logits).C, Interface: keep}, &graph.State{}, map[int]int{0: 0}
	if err := checkTrainable(g, ops); err != nil {
		return Config{}, nil, err
	}
	for _, o := range ops {
		if at[o.Out] > 0 {
			continue
		}
		l := layerOf(g, o)
		for _, v := range o.In {
			l.In = append(l.In, at[v])
		}
		if !slices.Contains(layerActivations[l.Type], l.Activation) { // a sum with a hard swish
			l.Activation = ""
			d.Layers = append(d.Layers, l)
			l = layer{Type: graph.Activate, In: []int{len(d.Layers)}, Activation: o.Act}
		}
		d.Layers = append(d.Layers, l)
		at[o.Out] = len(d.Layers)
		for _, p := range o.Tensors() {
			state.Params = append(state.Params, p.Data...)
		}
	}
	if d.Outputs > 0 && at[g.Value(graph.Logits)] != len(d.Layers) {
		return Config{}, nil, errors.New("its features are computed from its logits")
	}
	d.Features, d.FeatureMap = at[g.Value(graph.Pooled)], at[g.Value(graph.FeatureMap)]
	d.FeatureMap = cmp.Or(d.FeatureMap, d.Features)
	return Config{Architecture: ONNX, Width: 1, Outputs: d.Outputs, Size: g.Values[0].H, Channels: g.Values[0].C, Listing: d.encode()}, state, nil
}

func checkTrainable(g *graph.Graph, ops []graph.Op) error {
	var lacking []string
	seen := map[string]bool{}
	for _, o := range ops {
		name := string(o.Type)
		if o.Act != "" && !slices.Contains(layerActivations[graph.Activate], o.Act) {
			name = string(o.Act)
		} else if layerActivations[o.Type] != nil && (o.Type != graph.Rearrange || g.Flattens(o)) {
			continue
		}
		if !seen[name] {
			seen[name], lacking = true, append(lacking, fmt.Sprintf("%q (in %s)", name, o.Name))
		}
	}
	if lacking != nil {
		return fmt.Errorf("there is no backward pass for %s", strings.Join(lacking, ", "))
	}
	return nil
}

// WithClassifier is the listing with a new last layer for so many outputs, or with 0 without a classifier. The parameters before that layer keep
// their places. The result has no interface, since its outputs mean something else.
func (l Listing) WithClassifier(outputs int) (Listing, error) {
	d, err := l.decode()
	if err != nil {
		return "", err
	}
	return d.withClassifier(outputs).encode(), nil
}

func (d listing) withClassifier(outputs int) listing {
	end := len(d.Layers)
	// Hidden layers stay, unless they lead to a single score.
	if last := d.Layers[end-1]; outputs > 0 && end > d.Features && last.Type == graph.Linear && d.Layers[end-2].Channels != 1 {
		d.Layers[end-1] = layer{Type: graph.Linear, In: last.In, Channels: outputs}
	} else if outputs > 0 {
		if d.Layers[d.Features-1].Type == graph.Normalize && d.Features > d.FeatureMap { // logits would grow too slowly from features of length 1
			d.Features--
		}
		d.Layers = append(d.Layers[:d.Features], layer{Type: graph.Linear, In: []int{d.Features}, Channels: outputs})
	} else {
		d.Layers = d.Layers[:d.Features]
	}
	d.Outputs, d.Interface = outputs, nil
	return d
}

func (l Listing) build(b *builder) error {
	d, err := l.decode()
	if err != nil {
		return err
	}
	if b.Config.Outputs != d.Outputs || b.Embedding {
		d = d.withClassifier(b.Config.Outputs)
	}
	for i, next := range d.Layers {
		if err := next.add(b.Builder); err != nil {
			return fmt.Errorf("layer %d (%.40q) %w", i, next.Type, err)
		}
	}
	g := b.Graph
	g.Outputs[graph.FeatureMap], g.Outputs[graph.Pooled], g.Interface = d.FeatureMap, d.Features, d.Interface
	if d.Outputs > 0 {
		g.Outputs[graph.Logits] = len(d.Layers)
	}
	if features, logits := g.Shape(graph.Pooled), g.Shape(graph.Logits); features.Len() != features.C || logits.Len() != d.Outputs || logits.C != d.Outputs {
		return fmt.Errorf("its layers do not turn images of %d pixels into a vector of features and %d outputs", b.Size, d.Outputs)
	}
	return nil
}
