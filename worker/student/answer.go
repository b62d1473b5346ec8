package student

import (
	"encoding/json"
	"image"

	"pupil/internal/task"
)

// Answer is the prediction for one image. The fields of other tasks than the model's are zero. Its JSON is that of pupil predict --json, without the name.
type Answer struct {
	// Label is the most probable class, the strongest tag that applies, or the class of the best box, and Probability is its probability or score.
	// Both are zero if there is no such thing.
	Label       string  `json:"-"`
	Probability float64 `json:"-"`

	// For classes:
	Classes []Guess `json:"classes,omitzero"` // the most probable first; see Top

	// For tags:
	Tags   []string           `json:"tags,omitzero"`   // those that apply, the strongest first
	Scores map[string]float64 `json:"scores,omitzero"` // of all tags

	// For a number:
	Value float64   `json:"value"`
	Range []float64 `json:"range,omitzero"` // the two ends between which the truth lies for 90% of new images

	// For boxes:
	Boxes  []Box          `json:"boxes,omitzero"`
	Counts map[string]int `json:"counts,omitzero"` // of the classes that were found

	// For masks:
	Mask  *image.Paletted    `json:"-"`              // has the upright image's size; each pixel is an index of Model.Classes
	Areas map[string]float64 `json:"areas,omitzero"` // each class's share of the image

	None       bool    `json:"none,omitzero"`        // the image is unlike the training images, so the answer means little
	Novelty    float64 `json:"novelty,omitzero"`     // above 1 for such an image; 0: the model cannot tell
	AnsweredBy string  `json:"answered_by,omitzero"` // of a cascade: "quick", "student" or "teacher"
}

// Guess is a class and its probability.
type Guess struct {
	Class       string  `json:"class"`
	Probability float64 `json:"probability"`
}

// Box is an object that was found.
type Box struct {
	Class string     `json:"class"`
	Score float64    `json:"score"`
	Edges [4]float64 `json:"box"` // left, top, right and bottom, in pixels of the upright image
}

// MarshalJSON writes a Value only if the answer is a number, which may well be 0.
func (a Answer) MarshalJSON() ([]byte, error) {
	type fields Answer
	var value *float64
	if a.Range != nil {
		value = &a.Value
	}
	return json.Marshal(struct {
		Value *float64 `json:"value,omitzero"`
		fields
	}{value, fields(a)})
}

// answerOf reads a prediction as pupil predict prints it. JSON keeps every digit, and no line here needs to know the task.
func answerOf(p task.Prediction) (a Answer, err error) {
	printed, err := json.Marshal(p)
	if err == nil {
		err = json.Unmarshal(printed, &a)
	}
	if mask, ok := p.(interface{ Paletted() *image.Paletted }); ok {
		a.Mask = mask.Paletted()
	}
	if len(a.Classes) > 0 {
		a.Label, a.Probability = a.Classes[0].Class, a.Classes[0].Probability
	} else if len(a.Tags) > 0 {
		a.Label, a.Probability = a.Tags[0], a.Scores[a.Tags[0]]
	}
	for _, box := range a.Boxes {
		if box.Score > a.Probability {
			a.Label, a.Probability = box.Class, box.Score
		}
	}
	return a, err
}
