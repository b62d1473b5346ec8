package boxes

import (
	"fmt"
	"io"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/overlay"
)

// The lowest scores of the boxes that a prediction ranks: usually, and in an image whose labels will score it. The latter is that of Ultralytics.
const faintest, faintestScored = 0.02, 0.001

// Prediction lists the objects that reach their classes' thresholds, the most certain first.
type Prediction struct {
	Boxes  []Detection    `json:"boxes"`
	Counts map[string]int `json:"counts"` // of the classes that were found

	Width   int      `json:"-"` // of the upright image
	Height  int      `json:"-"`
	Classes []string `json:"-"`

	ranked []Found // those of Boxes, and then the others; within a class, the highest score is first
}

// Detection is one object.
type Detection struct {
	Class string      `json:"class"`
	Score float64     `json:"score"`
	Box   target.Rect `json:"box"` // in pixels of the upright image
}

// Predict returns a Prediction. A threshold in the options replaces all those of the calibration.
func (Task) Predict(out task.Outputs, o task.Options) task.Prediction {
	thresholds := Thresholds(out.Calibration, len(out.Names))
	if o.Threshold != 0 {
		thresholds = []float64{o.Threshold}
	}
	return NewPrediction(Decode(out.Map, len(out.Names), Least(o, thresholds)), out.Names, out.Map.Width, out.Map.Height, thresholds...)
}

// Least returns the score from which boxes must be decoded for a prediction with some thresholds.
func Least(o task.Options, thresholds []float64) float64 {
	if o.Scored {
		return min(faintestScored, slices.Min(thresholds))
	}
	return min(faintest, slices.Min(thresholds))
}

// NewPrediction keeps the objects that reach a threshold, of which there is one for all classes or one for each. The objects must be sorted, the highest
// score first.
func NewPrediction(ranked []Found, classes []string, width, height int, thresholds ...float64) Prediction {
	p := Prediction{[]Detection{}, map[string]int{}, width, height, classes, make([]Found, 0, len(ranked))}
	var faint []Found
	for _, f := range ranked {
		if f.Score < thresholds[min(f.Class, len(thresholds)-1)] {
			faint = append(faint, f)
			continue
		}
		p.ranked = append(p.ranked, f)
		box := f.Box.Scaled(float64(width), float64(height))
		for i, edge := range box {
			box[i] = math.Round(100*edge) / 100
		}
		p.Boxes = append(p.Boxes, Detection{classes[f.Class], f.Score, box})
		p.Counts[classes[f.Class]]++
	}
	p.ranked = append(p.ranked, faint...)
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
