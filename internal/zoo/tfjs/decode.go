package tfjs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"pupil/internal/base/schema"
)

// ErrFormat says that a file is not a layers model, or a damaged one. Every error of Decode wraps it, but for those of reading files.
var ErrFormat = errors.New("not a TensorFlow.js network")

// Model is a network as it was saved.
type Model struct {
	Layers  []Layer            // those of models within it in their place, in the order in which they run
	Weights map[string]Weights // by name: LAYER/kernel
}

// Weights are a tensor's values.
type Weights struct {
	Shape  []int
	Values []float32 // row-major
}

// Layer is a layer with the settings that image networks need.
type Layer struct {
	Class  string // such as Conv2D
	Name   string
	Inputs []string // names of the layers before it; empty: the one before it in the list
	Config Config
}

// Config are settings of a layer as Keras has them. Those that a layer of its class does not have are zero.
type Config struct {
	Input      []*int          `json:"batch_input_shape"` // null for the batch
	Kernel     []int           `json:"kernel_size"`
	Strides    []int           `json:"strides"`
	Dilation   []int           `json:"dilation_rate"`
	Padding    json.RawMessage `json:"padding"` // "same", "valid", or numbers of pixels
	Activation string          `json:"activation"`
	Bias       bool            `json:"use_bias"`
	Epsilon    float64         `json:"epsilon"`
	MaxValue   *float64        `json:"max_value"`
}

// Is reports whether a file is the model.json of a network, of whatever kind.
func Is(data []byte) bool {
	var m struct {
		Topology json.RawMessage `json:"modelTopology"`
	}
	return bytes.HasPrefix(bytes.TrimLeft(data, "\ufeff \t\r\n"), []byte("{")) && json.Unmarshal(bytes.TrimPrefix(data, []byte("\ufeff")), &m) == nil &&
		m.Topology != nil
}

// node is a layer or a model of layers in the file.
type node struct {
	Class   string          `json:"class_name"`
	Name    string          `json:"name"`
	Config  json.RawMessage `json:"config"`
	Inbound json.RawMessage `json:"inbound_nodes"`
}

// Decode reads model.json. read gives the files that it names, which are next to it.
func Decode(data []byte, read func(name string) ([]byte, error)) (*Model, error) {
	var file struct {
		Topology struct {
			node
			Model *node           `json:"model_config"` // of a model that Keras has saved
			Graph json.RawMessage `json:"node"`
		} `json:"modelTopology"`
		Manifest []group `json:"weightsManifest"`
	}
	if err := schema.One(data, &file); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	if file.Topology.Graph != nil {
		return nil, fmt.Errorf("%w with layers: it is a graph model, which keeps only the compiled program", ErrFormat)
	}
	top := file.Topology.node
	if file.Topology.Model != nil {
		top = *file.Topology.Model
	}
	m := &Model{Weights: map[string]Weights{}}
	if err := m.add(top, 0); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	for _, g := range file.Manifest {
		if err := m.load(g, read); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// deepest is how many models may be nested.
const deepest = 8

// add lists a layer, or those of a model.
func (m *Model) add(n node, depth int) error {
	if n.Class != "Sequential" && n.Class != "Model" && n.Class != "Functional" {
		l := Layer{Class: n.Class, Name: n.Name, Inputs: inputs(n.Inbound)}
		if err := schema.Mistyped(json.Unmarshal(n.Config, &l.Config), "/config"); err != nil {
			return fmt.Errorf("layer %.80s (%.80s): %w", n.Name, n.Class, err)
		}
		m.Layers = append(m.Layers, l)
		return nil
	}
	if depth == deepest {
		return fmt.Errorf("models are nested more than %d deep", deepest)
	}
	var layers []node
	if err := json.Unmarshal(n.Config, &layers); err != nil { // older files of Sequential have the list alone
		var c struct {
			Layers []node `json:"layers"`
		}
		if err := schema.Mistyped(json.Unmarshal(n.Config, &c), "/config"); err != nil {
			return fmt.Errorf("model %.80s: %w", n.Name, err)
		}
		layers = c.Layers
	}
	for _, l := range layers {
		if l.Name == "" {
			var c struct {
				Name string `json:"name"`
			}
			_ = json.Unmarshal(l.Config, &c) // add reports what is wrong with it
			l.Name = c.Name
		}
		if err := m.add(l, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// inputs are the names in [[[NAME, node, tensor, settings], ...]].
func inputs(inbound json.RawMessage) (names []string) {
	var nodes [][][]any
	if json.Unmarshal(inbound, &nodes) != nil || len(nodes) != 1 {
		return nil
	}
	for _, in := range nodes[0] {
		if len(in) > 0 {
			name, _ := in[0].(string)
			names = append(names, name)
		}
	}
	return names
}

// siblingName is the name of a file next to model.json, as it may be written there: ./weights.bin.
func siblingName(name string) (string, error) {
	clean := path.Clean(name)
	if !fs.ValidPath(clean) || clean == "." {
		return "", fmt.Errorf("%w: its weights should be in %.80q, which is not in the same folder", ErrFormat, name)
	}
	return clean, nil
}
