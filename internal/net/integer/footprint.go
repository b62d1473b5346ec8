package integer

import (
	"pupil/internal/net/graph"
	"pupil/internal/net/quantize"
	"pupil/internal/net/tflite"
)

// Footprint is what a network takes of a microcontroller, in bytes.
type Footprint struct {
	Flash int // model.tflite
	RAM   int // the arena of TensorFlow Lite Micro

	ESP32S3RAM int // that arena on an ESP32-S3
}

// Estimate returns the Footprint of a graph, which need not be bound, with a readout or nil. The file can be a kilobyte or two smaller.
func Estimate(g *graph.Graph, readout *graph.Graph) (Footprint, error) {
	l, err := outline(g)
	if err != nil {
		return Footprint{}, err
	}
	n, _ := Config{Readout: readout}.round(l.Graph, quantize.NewRanges(l.Graph))
	f, err := tflite.WriteInteger(n.Graph, n.Outputs, nil)
	if err != nil {
		return Footprint{}, err
	}
	return Footprint{f.MostBytes, f.Arena, f.ESP32S3Arena}, nil
}
