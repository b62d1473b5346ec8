package export

import (
	_ "embed"
	"errors"

	"pupil/worker/nn"
)

// The page, and what computes a network in it. kernels.wasm is made of kernels.wat.
var (
	//go:embed browser/index.html
	page []byte
	//go:embed browser/student.js
	engine []byte
	//go:embed browser/kernels.wasm
	kernels []byte
)

// pageLayer is a layer as student.js reads it. Weights are the places of its first filter's value and of its first shift.
type pageLayer struct {
	Kind       string `json:"kind"`
	In         []int  `json:"in"`
	Shape      [3]int `json:"shape"`
	Window     int    `json:"window,omitempty"`
	Stride     int    `json:"stride,omitempty"`
	Pad        int    `json:"pad"`
	Activation string `json:"activation,omitempty"`
	Weights    []int  `json:"weights,omitempty"`
}

// pageModel is what model.js has.
type pageModel struct {
	Student   string      `json:"student"`
	Classes   []string    `json:"classes"`
	Threshold float64     `json:"threshold"` // see Config
	Input     [3]int      `json:"input"`
	Resize    int         `json:"resize"` // of a picture's shorter side; 0: its largest square is taken
	Crop      string      `json:"crop,omitempty"`
	Bicubic   bool        `json:"bicubic,omitempty"`
	Precision Precision   `json:"precision"`
	Layers    []pageLayer `json:"layers"`
	Kernels   []byte      `json:"kernels"`
	Filters   []byte      `json:"filters"`
	Shifts    []byte      `json:"shifts"` // float32
}

// web is a page that classifies pictures in the browser, as files of a folder. They are scripts, since a page that is opened as a file may not read others.
func web(n *nn.Network, s *nn.State, c Config) ([]File, error) {
	p, err := newPlan(n, s, c)
	if err != nil {
		return nil, err
	}
	if !p.classifies {
		return nil, errors.New("export: a page tells classes, and the student has no classifier; worker fit-head makes one")
	}
	m := pageModel{
		Student: c.Student, Classes: c.classes(), Threshold: c.Threshold, Input: p.shapes[0], Resize: c.Model.Resize, Precision: c.Precision, Kernels: kernels,
		Crop: c.Model.Crop, Bicubic: c.Model.Interpolation == "bicubic",
	}
	var filters, shifts []float32
	for i, l := range p.layers {
		to := pageLayer{Kind: l.kind, In: l.in, Shape: p.shapes[i+1], Window: l.window, Stride: l.stride, Pad: l.pad, Activation: l.activation}
		if l.filters != nil {
			to.Weights = []int{len(filters), len(shifts)}
			filters, shifts = append(filters, l.filters...), append(shifts, l.shifts...)
		}
		m.Layers = append(m.Layers, to)
	}
	m.Filters, m.Shifts = bytesOf(filters), bytesOf(shifts)
	if c.Precision == Float16 {
		m.Filters = halves(filters)
	}
	return []File{{"index.html", page}, {"student.js", engine}, {"model.js", []byte("const model = " + asJSON(m) + ";\n")}}, nil
}
