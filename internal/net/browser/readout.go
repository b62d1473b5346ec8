package browser

import (
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// step is an operation of a readout as Student.read in student.js takes it. Value 0 is the logits, and step i makes value i + 1.
type step struct {
	Kind    string `json:"kind"`
	In      int    `json:"in"`
	Weights []byte `json:"weights,omitempty"`
	Bias    []byte `json:"bias,omitempty"`
	Output  string `json:"output,omitempty"` // its name, if it is one
}

// readout is an encode.Reader.
type readout []step

func (r *readout) add(s step) int {
	*r = append(*r, s)
	return len(*r)
}

func (r *readout) Linear(_ string, x int, weights, bias []float32) int {
	return r.add(step{Kind: "linear", In: x, Weights: encode.Float32(weights), Bias: encode.Float32(bias)})
}

func (r *readout) Softmax(_ string, x int) int { return r.add(step{Kind: "softmax", In: x}) }

func (r *readout) Sigmoid(_ string, x int) int { return r.add(step{Kind: "sigmoid", In: x}) }

func (r *readout) HardSigmoid(x int) int { return r.add(step{Kind: "hard sigmoid", In: x}) }

// describeTask adds to a model what a task other than classes needs.
func describeTask(model map[string]any, about About) error {
	var steps readout
	outputs, err := encode.Readout(&steps, about.Readout, 0)
	for _, o := range outputs {
		steps[o.Tensor-1].Output = o.Name
	}
	model["task"], model["readout"] = about.Task, steps
	if about.Thresholds != nil {
		model["tags"], model["thresholds"] = about.Classes, about.Thresholds
	}
	delete(model, "classes")
	delete(model, "threshold")
	return err
}

// describeMap adds to a model what masks and boxes need.
func describeMap(model map[string]any, about About, logits graph.Shape) {
	if model["task"] = about.Task; about.Shorter > 0 {
		model["shorter"] = about.Shorter
	}
	if delete(model, "threshold"); about.Map.Detector != nil {
		model["detector"], model["anchors"] = about.Map.Detector, about.Map.Detector.Layout(logits)
	}
}
