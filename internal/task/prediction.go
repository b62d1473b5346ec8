package task

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"pupil/augment"
	"pupil/internal/base/charset"
)

// Predictor turns a network's outputs into predictions, and scores them.
type Predictor interface {
	// Predict returns the prediction for one image. It may overwrite the logits.
	Predict(out Outputs, o Options) Prediction

	// Columns returns the header for Prediction.Cells, given the names of the logits.
	Columns(names []string, o Options) []string

	// NewScorer returns a Scorer that has seen no image.
	NewScorer() Scorer

	// Agreement compares two predictions for one image.
	Agreement(a, b Prediction) Agreement
}

// Outputs are what a network computes for one image.
type Outputs struct {
	Names   []string // of the logits
	Logits  []float64
	Map     *Map     // in their place, of a Dense task
	Novelty *float64 // above 1, the image is unlike the training images; nil: unknown

	Calibration Calibration // nil: the task's default
	AnsweredBy  string      // which network of a cascade they are from; "": there is only one
}

// Options are the user's choices for predictions. A task ignores those that do not apply to it.
type Options struct {
	Top        int     // most answers per image; at least 1
	Threshold  float64 // least probability of an accepted answer
	MaxNovelty float64 // highest novelty of an accepted image; 0: any
	Scored     bool    // labels will score the prediction, which may need more than its accepted answers
}

// Prediction is the answer for one image. It must marshal to a JSON object.
type Prediction interface {
	// Text returns the answer's fields for a terminal, and a warning that may be empty.
	Text() (fields []string, warning string)

	// Cells returns a table row of strings, numbers and booleans. Nil is an empty cell.
	Cells() []any

	// Draw writes the image with the answer on it, as a JPEG.
	Draw(w io.Writer, img *augment.Image) error
}

// Scorer compares its task's predictions with the truth, one image at a time.
type Scorer interface {
	// Add counts an image, unless it has no label for this task.
	Add(p Prediction, t Truth) error
	Score() Score
}

// Truth is an image's label. The class is given by name, since datasets number their classes differently.
type Truth struct {
	Class, Target string
	Group         string // of the images that tend to be right or wrong together, such as a patient's; "": the image is on its own
}

// Score is a task's main measure of quality.
type Score struct {
	Name   string  `json:"name"`
	Value  float64 `json:"value"`
	Margin float64 `json:"margin"` // half the width of the 95% interval
	Images int     `json:"images"` // 0: nothing was measured
	Text   string  `json:"text"`   // one line for people

	Groups int     `json:"groups,omitempty"` // that the images are in, which widens the margin; 0: each is on its own
	Effect float64 `json:"-"`                // see confidence.Groups

	// Of a Targeted task:
	Guessing float64  `json:"guessing,omitempty"` // the value of the best answer that ignores the image
	Perfect  float64  `json:"-"`                  // the best possible value
	Figure   string   `json:"figure,omitempty"`   // the name and the value, for people
	Notes    []string `json:"notes,omitempty"`    // further lines for people
	Details  any      `json:"details,omitempty"`  // the figures behind them
}

// Skill puts the score of a Targeted task on a scale from 0, for guessing, to 1.
func (s Score) Skill() float64 {
	if s.Perfect == s.Guessing {
		return 0
	}
	return (s.Value - s.Guessing) / (s.Perfect - s.Guessing)
}

// Plotter is a Scorer that can draw what it has seen, as an SVG. It needs at least one image.
type Plotter interface {
	Plot(w io.Writer) error
}

// Itemiser is a Scorer that can score some of its images again, class by class. The uncertainty of a difference between two models follows from that.
type Itemiser interface {
	// Parts counts the i-th labelled image times[i] times, and leaves out the classes that none of them has. A score without classes is the part "".
	// Score must have been called since the last image was added.
	Parts(times []int) map[string]Part
}

// Part is how well one class is predicted.
type Part struct {
	Value float64 // the task's measure
	Count int     // images that have the class, or its objects

	// Where an answer either gives the class or does not:
	Found  int // those of Count that are given it
	False  int // false alarms
	Others int // images that could have had a false alarm
}

// Calibrator is a Scorer that can fit a calibration to what it has seen. It returns nil if that is too little.
type Calibrator interface {
	Calibrate() Calibration
}

// Checker is a Task that cannot take all names or all calibrations, as any Targeted or Dense one.
type Checker interface {
	Name() string
	Check(names []string, c Calibration) error
}

// Record is a prediction as the commands and the server report it.
type Record struct {
	Name        string // of the image
	Label       string // its class, if known
	Prediction  Prediction
	Explanation any      // a heat map, if requested
	Drawing     string   // the file that shows the prediction, if requested
	Unsure      bool     // one of its labels is below the confidence that was requested
	Sorted      []string // the image's paths in the sorted folder, if requested
	Time        *float64 // of a frame of a video, in seconds
	Clip        any      // the timeline of a whole video
}

// MarshalJSON puts the prediction's fields beside the record's own.
func (r Record) MarshalJSON() ([]byte, error) {
	type before struct {
		Name  string   `json:"name"`
		Label string   `json:"label,omitempty"`
		Time  *float64 `json:"time,omitempty"`
	}
	type after struct {
		Explanation any      `json:"explanation,omitempty"`
		Drawing     string   `json:"drawing,omitempty"`
		Unsure      bool     `json:"unsure,omitempty"`
		Sorted      []string `json:"sorted,omitempty"`
		Clip        any      `json:"clip,omitempty"`
	}
	var fields [][]byte
	for _, part := range []any{before{charset.Escape(r.Name), r.Label, r.Time}, r.Prediction, after{r.Explanation, r.Drawing, r.Unsure, r.Sorted, r.Clip}} {
		object, err := json.Marshal(part)
		if err != nil {
			return nil, err
		}
		if object[0] != '{' {
			return nil, fmt.Errorf("a %T is not a JSON object", part)
		}
		if inner := object[1 : len(object)-1]; len(inner) > 0 {
			fields = append(fields, inner)
		}
	}
	return slices.Concat([]byte("{"), bytes.Join(fields, []byte(",")), []byte("}")), nil
}
