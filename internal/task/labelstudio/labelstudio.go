// Package labelstudio is the part of a backend for Label Studio that knows its formats: requests, labelling interfaces, predictions, and how to get a
// task's image. It follows label_studio/ml/api_connector.py and models.py of version 1.23.
package labelstudio

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/task"
)

// Request is the body of setup or predict.
type Request struct {
	Schema      string `json:"schema"`       // in setup
	LabelConfig string `json:"label_config"` // in predict
	Tasks       Tasks  `json:"tasks"`
}

// Interface returns the project's labelling interface, which is XML.
func (r Request) Interface() string { return cmp.Or(r.LabelConfig, r.Schema) }

// Tasks are those of a request, up to a limit.
type Tasks struct {
	Most  int // to be set before decoding
	First []Task
	More  bool // the request has more than Most
}

// Task is what Label Studio calls an item to label.
type Task struct {
	ID   int64           `json:"id"`
	Data json.RawMessage `json:"data"` // an object with the image's URL, and whatever else the user has imported
}

// UnmarshalJSON implements json.Unmarshaler.
func (t *Tasks) UnmarshalJSON(data []byte) error {
	d := json.NewDecoder(bytes.NewReader(data))
	if first, _ := d.Token(); first != json.Delim('[') {
		return errors.New("tasks is not a list")
	}
	for t.First = nil; d.More() && len(t.First) < t.Most; {
		var next Task
		if err := d.Decode(&next); err != nil {
			return err
		}
		t.First = append(t.First, next)
	}
	t.More = d.More()
	return nil
}

// Version names a model by all that its predictions depend on.
func Version(parts []string) string {
	return fmt.Sprintf("pupil-%.4x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}

// Prediction is the answer for one task.
type Prediction struct {
	Result  []Region `json:"result"`
	Score   float64  `json:"score"` // of the least certain region, so that sorting by it brings up the doubtful images; 0: there is none
	Version string   `json:"model_version"`
}

// Region is a box, or the choices for the whole image.
type Region struct {
	ID     string         `json:"id"`
	Type   string         `json:"type"`
	From   string         `json:"from_name"`
	To     string         `json:"to_name"`
	Value  map[string]any `json:"value"`
	Score  float64        `json:"score"`
	Width  int            `json:"original_width,omitempty"`
	Height int            `json:"original_height,omitempty"`
}

// Convert returns a prediction in the project's terms, without the classes that it lacks.
func (p *Project) Convert(prediction task.Prediction, version string) Prediction {
	out := Prediction{Result: []Region{}, Version: version}
	add := func(r Region) {
		r.ID, r.Type, r.From, r.To = fmt.Sprint("pupil-", len(out.Result)), p.kind, p.control, p.image
		out.Result, out.Score = append(out.Result, r), min(cmp.Or(out.Score, 1), r.Score)
	}
	if located, ok := prediction.(task.Locator); ok {
		objects, width, height := located.Objects()
		for _, o := range objects {
			if label, known := p.labels[o.Name]; known {
				b := o.Box.Scaled(100, 100)
				value := map[string]any{"x": b[0], "y": b[1], "width": b.Width(), "height": b.Height(), "rotation": 0, p.kind: []string{label}}
				add(Region{Value: value, Score: o.Confidence, Width: width, Height: height})
			}
		}
		return out
	}
	choices, score := []string{}, 1.0
	for _, l := range prediction.(task.Sortable).Labels().Labels {
		if label, known := p.labels[l.Name]; known && (p.multiple || len(choices) == 0) && !slices.Contains(choices, label) {
			choices, score = append(choices, label), min(score, l.Confidence)
		}
	}
	if len(choices) > 0 {
		add(Region{Value: map[string]any{p.kind: choices}, Score: score})
	}
	return out
}
