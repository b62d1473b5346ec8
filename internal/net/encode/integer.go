package encode

import "pupil/internal/net/graph"

// IntegerOutput is an output of a network that has only integers: [1, channels], or of a decoder [1, rows, columns, channels]. Its real numbers are
// what the value's Rounding says, times the Factors, plus the Offset.
type IntegerOutput struct {
	Name    string
	Value   int
	Factors []float32 // by channel; nil: 1
	Offset  float32
}

// Leading is the part of a graph that some outputs need.
func Leading(g *graph.Graph, outputs []IntegerOutput) *graph.Graph {
	var values []int
	for _, o := range outputs {
		values = append(values, o.Value)
	}
	return g.Prune(values...)
}
