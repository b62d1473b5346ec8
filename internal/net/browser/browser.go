// Package browser writes a lowered graph as a page that classifies images without a server.
package browser

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/novelty"
)

// The page, and what computes a network in it. kernels.wasm is made of kernels.wat.
var (
	//go:embed index.html
	Page []byte
	//go:embed student.js
	Engine []byte
	//go:embed kernels.wasm
	kernels []byte
)

// operations are the cases of Student.layer in student.js.
var operations = graph.Table[string]{
	graph.Conv: "convolution", graph.Depthwise: "depthwise", graph.MaxPool: "max pool", graph.Add: "add", graph.Scale: "scale", graph.Mean: "mean",
	graph.Swish: "hard swish", graph.Sixth: "sixth", graph.Upsample: "upsample", graph.Repeat: "repeat", graph.SpaceToDepth: "space to depth",
	graph.PReLU: "prelu", graph.Sigmoid: "sigmoid", graph.Product: "product", graph.Normalize: "normalize", graph.AveragePool: "average pool",
	graph.Crop: "crop", graph.Concat: "concatenate", graph.Rearrange: "flatten",
}

// Check returns an error if the page lacks an operation of a lowered graph.
func Check(g *graph.Graph) error {
	for _, o := range g.Ops {
		if o.Columns > 0 {
			return fmt.Errorf("%s cannot be exported for a browser: the window of %s is not square; export it for onnxruntime", g.Title(), o.Name)
		}
	}
	return operations.Check(g, "be exported for a browser")
}

// layer is an operation as student.js reads it. Weights are the places of its first filter's value and of its first bias.
type layer struct {
	Kind       string           `json:"kind"`
	In         []int            `json:"in"`
	Shape      [3]int           `json:"shape"`
	Window     int              `json:"window,omitempty"`
	Stride     int              `json:"stride,omitempty"`
	Pad        int              `json:"pad"`
	Activation graph.Activation `json:"activation,omitempty"`
	Weights    []int            `json:"weights,omitempty"`
	Slopes     []float32        `json:"slopes,omitempty"`
	Offset     [3]int           `json:"offset,omitzero"`
	Planar     bool             `json:"planar,omitempty"`
}

// About is what the page knows besides the network.
type About struct {
	Student   string // its digest
	Classes   []string
	Threshold float64           // of the first class's probability, below which an image perhaps shows none
	Detector  *novelty.Detector // decides instead of the Threshold; nil: there is none
	Precision string            // of the filters: float16, or else float32

	Task       string       // "": classes
	Readout    *graph.Graph // of a Task; see encode.Readout
	Map        encode.Map   // in its place, of masks and boxes
	Shorter    int          // the side that those resize an image to, in its own proportions; 0: images get the shape of the graph's input
	Thresholds []float64    // of tags, which Classes then names

	Rounded    bool       // resized pixels are whole numbers
	Background [3]uint8   // under transparent pixels
	Levels     [2]float64 // the values of a 16-bit image that are black and white; zeros: 0 and 65535

	Metadata map[string]string // that the page does not need; may be empty
}

// Model returns model.js, which goes next to the Page and the Engine. It is a script, since a page that is opened as a file may not read others.
func Model(g *graph.Graph, about About) ([]byte, error) {
	if g.Value(graph.Logits) < 0 {
		return nil, errors.New("a web page requires a classifier, and the student has none; fit one with pupil fit-head")
	}
	if err := Check(g); err != nil {
		return nil, err
	}
	var layers []layer
	var filters, shifts []float32
	for _, o := range g.Ops {
		l := layer{operations[o.Type], o.In, g.Outline(o).Shape, o.Size, o.Stride, o.Pad, o.Act, nil, nil, [3]int{o.Offset.H, o.Offset.W, o.Offset.C}, o.Planar()}
		if o.Type == graph.PReLU {
			l.Slopes = o.Weight.Data
		} else if o.Weight != nil {
			l.Weights = []int{len(filters), len(shifts)}
			filters, shifts = append(filters, encode.OutputsFirst(o, o.Weight.Data)...), append(shifts, o.Bias.Data...)
		}
		layers = append(layers, l)
	}
	numbers, image := encode.Float32, g.Values[0]
	if about.Precision == "float16" {
		numbers = encode.Float16
	}
	model := map[string]any{
		"student": about.Student, "classes": about.Classes, "threshold": about.Threshold, "precision": about.Precision,
		"input": []int{image.H, image.W, image.C}, "resize": g.Input.Resize, "crop": g.Input.Crop, "bicubic": g.Input.Interpolation == "bicubic",
		"layers": layers, "kernels": kernels, "filters": numbers(filters), "shifts": encode.Float32(shifts),
	}
	model["background"], model["rounded"] = about.Background, about.Rounded || g.Input.Interpolation == "bicubic"
	if about.Levels != [2]float64{} {
		model["levels"] = about.Levels
	}
	if len(about.Metadata) > 0 {
		model["metadata"] = about.Metadata
	}
	if d := about.Detector; d != nil {
		model["novelty"] = map[string]any{
			"features": g.Value(graph.Pooled), "directions": numbers(d.Directions()), "epsilon": novelty.Epsilon, "power": novelty.Power, "limit": d.Limit,
		}
	}
	if about.Map != (encode.Map{}) {
		describeMap(model, about, g.Shape(graph.Logits))
	} else if about.Task != "" {
		if err := describeTask(model, about); err != nil {
			return nil, err
		}
	}
	text, err := json.Marshal(model)
	return []byte("const model = " + string(text) + ";\n"), err
}
