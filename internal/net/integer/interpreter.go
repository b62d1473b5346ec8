package integer

import (
	"math"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// Interpreter computes a Network, one image at a time. It is not safe for concurrent use.
//
// A value holds its integers less their zero point, as float32. Padding is thus 0, and the usual kernels compute convolutions exactly.
type Interpreter struct {
	net    *Network
	values []*backend.Memory
	ws     kernel.Workspace
}

// step computes an operation's output y from its inputs.
type step func(in [][]float32, y []float32, ws *kernel.Workspace)

// NewInterpreter allocates the memory for one image.
func (n *Network) NewInterpreter() *Interpreter {
	g, i, plan := n.Graph, &Interpreter{net: n}, new(backend.Plan)
	for _, s := range g.Values {
		i.values = append(i.values, plan.Reserve(s.Len()))
	}
	for at, o := range g.Ops {
		for _, v := range append([]int{o.Out}, o.In...) {
			i.values[v].Touch(at)
		}
	}
	for _, v := range g.Outputs {
		i.values[v].Touch(len(g.Ops))
	}
	for _, o := range n.Outputs {
		i.values[o.Value].Touch(len(g.Ops))
	}
	plan.Place()
	plan.Allocate()
	return i
}

// Run takes an image of the network's shape, with pixels from 0 to 255. It returns the real numbers that the integers of the logits and of the pooled
// features stand for, or nil for those that the network lacks.
func (i *Interpreter) Run(pixels []byte) (logits, features []float32) {
	image := i.values[0].Data
	for at := range image {
		image[at] = float32(pixels[at])
	}
	i.run(0, i.net.body)
	return i.real(i.net.Graph.Value(graph.Logits), i.net.factors, 0), i.real(i.net.Graph.Value(graph.Pooled), nil, 0)
}

// Readout returns the real numbers of the network's outputs, given logits that Run has returned. The network must have a readout.
func (i *Interpreter) Readout(logits []float32) (outputs [][]float32) {
	g := i.net.Graph
	v := g.Value(graph.Logits)
	for k, logit := range logits {
		i.values[v].Data[k] = float32(math.Round(float64(logit / g.Roundings[v].Scale)))
	}
	i.run(i.net.body, len(g.Ops))
	for _, o := range i.net.Outputs {
		outputs = append(outputs, i.real(o.Value, nil, o.Offset))
	}
	return outputs
}

func (i *Interpreter) run(from, to int) {
	var in [][]float32
	for at, o := range i.net.Graph.Ops[from:to] {
		in = in[:0]
		for _, v := range o.In {
			in = append(in, i.values[v].Data)
		}
		i.net.steps[from+at](in, i.values[o.Out].Data, &i.ws)
	}
}

func (i *Interpreter) real(value int, factors []float32, offset float32) []float32 {
	if value < 0 {
		return nil
	}
	out := make([]float32, len(i.values[value].Data))
	for at, v := range i.values[value].Data {
		if out[at] = float32(v*i.net.Graph.Roundings[value].Scale) + offset; factors != nil {
			out[at] *= factors[at%len(factors)]
		}
	}
	return out
}
