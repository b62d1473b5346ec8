// Package integer turns a student into a network that computes in int8 from its input to its outputs, with only the operators that TensorFlow Lite Micro
// and Arm's Ethos-U have. Its [Interpreter] gives the same integers as the reference kernels of TensorFlow Lite Micro.
//
// The functions take a student's graph with its Input, and use it up to the logits, or without those up to the pooled features. The input of the
// integer network is the pixels less 128. A first layer normalises them, so that padding has the mean colour, as in training.
package integer

import (
	"math"
	"slices"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/quantize"
)

// Config says how a network is rounded.
type Config struct {
	// Ranges are those of Calibrate with which the student was trained. Its weights are then rounded to the nearest step. Without Ranges the network is
	// calibrated on the Images, and its weights are rounded so that their errors cancel. With both, only the layers after the pooled features are
	// calibrated, as another classifier requires.
	Ranges []float32
	Images [][]byte // [height, width, channels], from 0 to 255

	Temperature float64      // by which the logits have been divided since the Ranges were measured; 0: none
	Readout     *graph.Graph // see encode.Readout; nil: the output is the logits, their map, or the features
	Boxes       bool         // the last channels of the map are a box, which needs finer steps than the scores
	Progress    func()       // see quantize.Config
}

// boxChannels are the offsets and the sizes of a box.
const boxChannels = 4

func (c Config) quantizer() quantize.Config {
	return quantize.Config{Images: c.Images, Most: math.MaxInt8, Progress: c.Progress}
}

// Network is an integer network. It is immutable.
type Network struct {
	Graph   *graph.Graph // rounded, with the readout
	Outputs []encode.IntegerOutput

	steps   []step    // by operation
	body    int       // how many operations precede the readout
	factors []float32 // of the logits; see encode.IntegerOutput
}

// New rounds a bound graph.
func New(g *graph.Graph, c Config) (*Network, error) {
	l, err := lower(g)
	if err != nil {
		return nil, err
	}
	ranges, err := c.ranges(l.Graph)
	if err != nil {
		return nil, err
	}
	n, plan := c.round(l.Graph, ranges)
	if c.Ranges == nil {
		if err := c.quantizer().Compensate(plan.Graph, n.Graph); err != nil {
			return nil, err
		}
	}
	for _, o := range n.Graph.Ops {
		n.steps = append(n.steps, operations[o.Type](n.Graph, o))
	}
	return n, nil
}

// round balances a lowered graph, appends the readout, and rounds both. The network cannot run yet.
func (c Config) round(g *graph.Graph, ranges quantize.Ranges) (*Network, *quantize.Plan) {
	ranges[1] = normalisedRanges(g.Ops[0])
	apart := 0
	if c.Boxes {
		apart = boxChannels
	}
	plan := quantize.Balance(g, ranges, apart)
	n := &Network{body: len(plan.Graph.Ops)}
	for k := 0; c.Boxes && k < g.Shape(graph.Logits).C; k++ {
		n.factors = append(n.factors, plan.Unit(g.Value(graph.Logits), k))
	}
	d := draft{graph.Builder{Graph: new(*plan.Graph)}, plan.Spans}
	switch last := (encode.IntegerOutput{Name: encode.Logits, Value: n.body, Factors: n.factors}); {
	case g.Value(graph.Logits) < 0:
		last.Name = encode.Features
		fallthrough
	case c.Readout == nil:
		n.Outputs = []encode.IntegerOutput{last}
	default:
		n.Outputs = d.appendReadout(c.Readout)
	}
	d.constrain()
	n.Graph = d.Round(func(v int) span { return d.spans[v] }, math.MaxInt8)
	n.Graph.IntegerOnly = true
	for i, o := range n.Graph.Ops {
		if o.Type == graph.PReLU {
			n.Graph.Ops[i].Weight = roundSlopes(*o.Weight)
		}
	}
	return n, plan
}

// roundSlopes gives all slopes of a PReLU the same step.
func roundSlopes(p graph.Param) *graph.Param {
	r := graph.Rounding{Scale: max(slices.Max(p.Data), -slices.Min(p.Data), 1e-6) / math.MaxInt8}
	p.Data, p.Steps = slices.Clone(p.Data), []float32{r.Scale}
	r.Apply(p.Data, p.Data)
	return &p
}
