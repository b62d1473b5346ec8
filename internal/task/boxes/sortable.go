package boxes

import (
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Labels has each kind of object that was found, with the score of its best box.
func (p Prediction) Labels() (f task.Findings) {
	seen := map[string]bool{}
	for _, b := range p.Boxes {
		if !seen[b.Class] {
			seen[b.Class], f.Labels = true, append(f.Labels, task.Label{Name: b.Class, Confidence: b.Score})
		}
	}
	return f
}

// Objects implements task.Locator.
func (p Prediction) Objects() (objects []task.Object, width, height int) {
	for _, f := range p.Found() {
		objects = append(objects, task.Object{Name: p.Classes[f.Class], Confidence: f.Score, Box: f.Box})
	}
	return objects, p.Width, p.Height
}

// Expected implements task.Sortable.
func (Prediction) Expected(t task.Truth) (right, unknown []string, err error) {
	label, err := target.DecodeObjects(t.Target)
	for _, b := range label.Boxes {
		right = append(right, b.Class)
	}
	return right, label.Unsought, err
}

var _ task.LabelWriter = Task{}

// LabelFormat implements task.LabelWriter.
func (Task) LabelFormat() (name, suffix string) { return "yolo", ".txt" }

// WriteLabel implements task.LabelWriter.
func (Task) WriteLabel(p task.Prediction, store func([]byte) (string, error)) (task.Prediction, error) {
	_, err := store(target.MarkPredictedBoxes(p.(Prediction).YOLO()))
	return p, err
}

// Uncorrected implements task.LabelWriter. An empty file may be a person's, who has found no object.
func (Task) Uncorrected(file []byte) bool { return target.ArePredictedBoxes(file) }
