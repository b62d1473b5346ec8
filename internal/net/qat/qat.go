// Package qat has what quantisation-aware training needs (Jacob et al., "Quantization and Training of Neural Networks for Efficient
// Integer-Arithmetic-Only Inference", 2018): the ranges of a student's activations, a graph in float32 that rounds as the integer network does, and that
// network as the student's inference.
//
// Package integer decides how each value is rounded, so training and the exported file cannot disagree about that.
package qat

import (
	"math"

	"pupil/internal/net/graph"
	"pupil/internal/net/integer"
)

// RangesTensor holds State.Ranges in the weights of a student that was trained for integers.
const RangesTensor = "activation_ranges"

// Student is a network that is to run in integers.
type Student struct {
	Graph *graph.Graph // not bound; its Input has the student's normalisation
	Boxes bool         // see integer.Config
}

// Calibrate measures the State.Ranges for some weights. The images are those of Pixels.
func (s Student) Calibrate(weights *graph.State, images [][]byte) ([]float32, error) {
	return integer.Calibrate(s.Graph.Bind(weights), images)
}

// Pixels turns a normalised image back into the nearest bytes.
func (s Student) Pixels(image []float32) []byte {
	return Pixels(image, s.Graph.Input.Mean, s.Graph.Input.Std)
}

// Pixels is Student.Pixels for any normalisation. Exports are measured with it too, since one pixel that is rounded differently can change a close answer.
func Pixels(image []float32, mean, std []float64) []byte {
	pixels := make([]byte, len(image))
	for c := range mean {
		for i := c; i < len(image); i += len(mean) {
			pixels[i] = byte(max(0, min(255, math.RoundToEven(255*(float64(float64(image[i])*std[c])+mean[c])))))
		}
	}
	return pixels
}
