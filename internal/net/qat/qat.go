// Package qat has what quantisation-aware training needs (Jacob et al., "Quantization and Training of Neural Networks for Efficient
// Integer-Arithmetic-Only Inference", 2018): the ranges of a student's activations, a graph in float32 that rounds as the integer network does, and that
// network as the student's inference.
//
// Package integer decides how each value is rounded, so training and the exported file cannot disagree about that.
package qat

import (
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
	pixels, in := make([]byte, len(image)), s.Graph.Input
	for c, std := range in.Std {
		factor, shift := float32(255*std), float32(255*in.Mean[c])+0.5
		for i := c; i < len(image); i += len(in.Std) {
			pixels[i] = byte(min(max(int(float32(image[i]*factor)+shift), 0), 255))
		}
	}
	return pixels
}
