package boxes

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"

	"pupil/augment"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/overlay"
)

// faintest is the lowest score of the boxes that average precision ranks.
const faintest = 0.02

// Prediction lists the objects that reach the threshold, the most certain first.
type Prediction struct {
	Boxes  []Detection    `json:"boxes"`
	Counts map[string]int `json:"counts"` // of the classes that were found

	Width   int      `json:"-"` // of the upright image
	Height  int      `json:"-"`
	Classes []string `json:"-"`

	ranked []Found // those of Boxes, and then fainter ones
}

// Detection is one object.
type Detection struct {
	Class string      `json:"class"`
	Score float64     `json:"score"`
	Box   target.Rect `json:"box"` // in pixels of the upright image
}

// Check wants a class, and a calibration that is one threshold.
func (Task) Check(names []string, c task.Calibration) error {
	if len(names) == 0 {
		return errors.New("boxes need at least one class")
	}
	if c != nil && (len(c) != 1 || !(c[0] > 0 && c[0] < 1)) {
		return errors.New("boxes need one threshold between 0 and 1")
	}
	return nil
}

// ThresholdOf returns the score from which a box counts, given a calibration that may be nil.
func ThresholdOf(c task.Calibration) float64 {
	if c == nil {
		return Threshold
	}
	return c[0]
}

func describeThreshold(c task.Calibration, byCount bool) string {
	if c == nil {
		return fmt.Sprintf("A box counts from the default score of %.2f; worker predict --threshold changes that.", Threshold)
	}
	if byCount {
		return fmt.Sprintf("A box counts from a score of %.2f, at which the unlabelled images have about as many as the annotated ones; "+
			"if they really have more, lower it with worker predict --threshold.", c[0])
	}
	return fmt.Sprintf("A box counts from a score of %.2f, which best balances missed and false boxes on the held-out images.", c[0])
}

// Predict returns a Prediction. A threshold in the options replaces that of the calibration.
func (Task) Predict(out task.Outputs, o task.Options) task.Prediction {
	threshold := cmp.Or(o.Threshold, ThresholdOf(out.Calibration))
	return NewPrediction(Decode(out.Map, min(faintest, threshold)), out.Names, out.Map.Width, out.Map.Height, threshold)
}

// NewPrediction keeps the objects that reach a threshold. They must be sorted, the highest score first.
func NewPrediction(ranked []Found, classes []string, width, height int, threshold float64) Prediction {
	p := Prediction{[]Detection{}, map[string]int{}, width, height, classes, ranked}
	for _, f := range ranked {
		if f.Score < threshold {
			break
		}
		box := f.Box.Scaled(float64(width), float64(height))
		for i, edge := range box {
			box[i] = math.Round(100*edge) / 100
		}
		p.Boxes = append(p.Boxes, Detection{classes[f.Class], f.Score, box})
		p.Counts[classes[f.Class]]++
	}
	return p
}

// Found returns the Boxes with the numbers of their classes, as fractions of the image.
func (p Prediction) Found() []Found { return p.ranked[:len(p.Boxes)] }

// Columns has each class's count.
func (Task) Columns(names []string, _ task.Options) (columns []string) {
	for _, name := range names {
		columns = append(columns, "count_"+name)
	}
	return columns
}

// Cells implements task.Prediction.
func (p Prediction) Cells() (cells []any) {
	for _, name := range p.Classes {
		cells = append(cells, p.Counts[name])
	}
	return cells
}

// Text gives the counts.
func (p Prediction) Text() (fields []string, warning string) {
	for _, name := range p.Classes {
		if n := p.Counts[name]; n > 0 {
			fields = append(fields, fmt.Sprint(name, " ", n))
		}
	}
	if fields == nil {
		fields = []string{"(nothing found)"}
	}
	return fields, ""
}

// Picture implements overlay.Subject.
func (p Prediction) Picture(img *augment.Image, side int) overlay.Picture {
	var objects []overlay.Object
	for _, f := range p.Found() {
		objects = append(objects, overlay.Object{Class: f.Class, Box: f.Box, Text: fmt.Sprintf("%.24s %.0f%%", p.Classes[f.Class], 100*f.Score)})
	}
	return overlay.Boxes(img, objects, p.Classes, side)
}

// Draw outlines the objects, and gives the counts below the image.
func (p Prediction) Draw(w io.Writer, img *augment.Image) error {
	return p.Picture(img, overlay.Side(img)).Write(w)
}

// YOLO returns a line for each box: the number of its class, and its centre, width and height as fractions of the image.
func (p Prediction) YOLO() (lines []byte) {
	for _, f := range p.Found() {
		r := f.Box
		lines = fmt.Appendf(lines, "%d %.6f %.6f %.6f %.6f\n", f.Class, (r[0]+r[2])/2, (r[1]+r[3])/2, r.Width(), r.Height())
	}
	return lines
}
