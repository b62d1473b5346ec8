package export

import (
	"cmp"
	"slices"

	"pupil/internal/learn/confidence"
	"pupil/internal/net/novelty"
	"pupil/internal/net/onnx"
)

// Quick is the first stage of a Cascade. Its fields are as in model.Quick.
type Quick struct {
	Weights, Bias []float32
	Detector      *novelty.Detector
	Threshold     float64
}

// bind readies a student's quick one for a file, whose logits are divided by the temperature.
func (q *Quick) bind(student Member) (first *onnx.Quick, err error) {
	own, half := &student.Config, student
	if half.Network, half.Config.Model, err = own.Model.Resized(half.Network, own.Model.Size/2); err != nil {
		return nil, err
	}
	first = &onnx.Quick{Weights: slices.Clone(q.Weights), Bias: slices.Clone(q.Bias), Detector: q.Detector, Threshold: q.Threshold}
	if r := own.Confidence; r != nil {
		confidence.Divide(first.Weights, r)
		confidence.Divide(first.Bias, r)
		first.Threshold /= cmp.Or(r.Temperature, 1)
	}
	first.Half, err = half.bind(own.form)
	return first, err
}
