package export

import (
	"cmp"
	"fmt"
	"slices"

	"pupil/internal/learn/cascade"
	"pupil/internal/learn/confidence"
	"pupil/internal/net/encode"
	"pupil/internal/net/novelty"
	"pupil/internal/net/onnx"
	"pupil/internal/zoo/weights"
)

// Quick is a student whose quick student answers the easy images first. Its file is like that of a Cascade, but takes the images once, as the student's own
// file does. answered_by is 0 for the quick student and 1 for the student.
type Quick struct {
	Student Member

	// These are as in model.Quick.
	Weights, Bias []float32
	Detector      *novelty.Detector
	Threshold     float64
}

// ONNX is the file of both stages.
func (q Quick) ONNX() ([]byte, error) {
	own, half := &q.Student.Config, q.Student
	student, err := q.Student.bind(own.form)
	if err == nil {
		half.Network, half.Config.Model, err = own.Model.Resized(half.Network, own.Model.Size/2)
	}
	if err != nil {
		return nil, err
	}
	both := onnx.Quick{Student: student, Weights: slices.Clone(q.Weights), Bias: slices.Clone(q.Bias), Detector: q.Detector, Threshold: q.Threshold}
	if both.Half, err = half.bind(own.form); err != nil {
		return nil, fmt.Errorf("the quick student: %w", err)
	}
	if r := own.Confidence; r != nil { // The file's logits are divided by the temperature.
		confidence.Divide(both.Weights, r)
		confidence.Divide(both.Bias, r)
		both.Threshold /= cmp.Or(r.Temperature, 1)
	}
	m := own.metadata()
	delete(m, weights.StandInMetadata) // The file gives no features.
	m[encode.AnsweredBy], m[encode.CascadeKey] = asJSON([]string{cascade.Quick, cascade.Student}), asJSON(map[string]any{"threshold": q.Threshold})
	return onnx.WriteQuick(both, onnx.Options{Pixels: own.form.pixels, Bytes: own.form.bytes, Version: own.Version, Metadata: m})
}

// Usage is a few lines of Python that run the file on image.jpg, in the file's folder.
func (q Quick) Usage(file string) string { return stagedUsage(file, &q.Student.Config, nil) }
