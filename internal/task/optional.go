package task

import "pupil/internal/learn/confidence"

// This file holds what only some tasks can do for predict, serve, export, fit-head and calibrate.

// Binned is a Task whose logits are the bins of a scale. Their names follow from the targets, and are not the labels of its predictions.
type Binned interface {
	// Bins names the logits that suit some targets.
	Bins(targets []string) []string

	// IsLabel reports whether a prediction could have a label with this name, on any scale.
	IsLabel(name string) bool
}

// Temperable is a Task whose probabilities a temperature can calibrate without changing its answers.
type Temperable interface {
	// Guesser returns a function that splits an image's logits into the guesses that the temperature is fitted to.
	Guesser(names []string) func(logits []float64, t Truth) ([]confidence.Guess, error)

	// Temper returns the calibration that gives the same answers after the logits are divided by a temperature.
	Temper(c Calibration, temperature float64) Calibration
}

// LabelWriter is a Task whose predictions can be saved as labels, in a file for each image.
type LabelWriter interface {
	// LabelFormat returns the name of the format, which is also that of predict's flag, and the suffix of its files.
	LabelFormat() (name, suffix string)

	// WriteLabel hands a prediction's file to store. It returns the prediction, with the file's path if it has a field for that.
	WriteLabel(p Prediction, store func(data []byte) (path string, err error)) (Prediction, error)

	// Uncorrected reports whether a file is known to be as WriteLabel wrote it, so that it may be replaced.
	Uncorrected(file []byte) bool
}

// Inliner is a Prediction whose JSON refers to a file.
type Inliner interface {
	// Inline returns the prediction with the file's content in place of its path.
	Inline() (Prediction, error)
}

// Counter is a Task that can be calibrated without held-out labels, by how much it finds.
type Counter interface {
	// CalibrateByCount compares the targets of some images with the predictions for others of their kind; nil: they give no reason to leave the default.
	CalibrateByCount(labels []string, unlabelled []Prediction) Calibration
}

// OutputReader is a Pooled task whose answers change when an integer network rounds the outputs of its Readout.
type OutputReader interface {
	// WithOutputs returns a prediction with the answer that those outputs give.
	WithOutputs(p Prediction, outputs [][]float32) Prediction
}

// Gated is a Task whose answers each have a threshold of their own. Its Scorer is a Tracer.
type Gated interface {
	// Thresholds returns one for each name, given a calibration that may be nil. They are a calibration themselves.
	Thresholds(names []string, c Calibration) []float64
}

// Tracer is a Scorer that can say what any threshold would have found.
type Tracer interface {
	// Curves returns one for each name, or nil if it has seen no image.
	Curves() []confidence.Curve
}

// TakesRecalls reports whether a task's answers can be made to reach a recall.
func TakesRecalls(t Task) bool {
	_, gated := t.(Gated)
	return gated || t.Traits().ByClass
}

// Confuser is a Scorer that counts its images by their label, and then by their answer.
type Confuser interface {
	Confusion() map[string]map[string]int
}
