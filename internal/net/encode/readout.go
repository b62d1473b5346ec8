package encode

import (
	"fmt"
	"slices"

	"pupil/internal/net/graph"
)

// Output is one of a file's outputs, float32 [N, Width].
type Output[T any] struct {
	Name   string
	Tensor T
	Width  int
}

// Reader writes the operations of a readout, with weights in float32 whatever the file's precision.
type Reader[T any] interface {
	Linear(name string, x T, weights, bias []float32) T // weights are [len(bias), width of x]
	Softmax(name string, x T) T
	Sigmoid(name string, x T) T
	HardSigmoid(x T) T
}

// Readout writes a task's readout: a small bound graph whose value 0 is the logits. It is separate from the network, so it is never quantised.
// Each value that no operation reads is an output, named after the operation that makes it.
func Readout[T any](a Reader[T], g *graph.Graph, logits T) ([]Output[T], error) {
	var outputs []Output[T]
	tensors := map[int]T{0: logits}
	for _, o := range g.Ops {
		switch x := tensors[o.In[0]]; {
		case o.Type == graph.Linear && o.Act == graph.HardSigmoid:
			tensors[o.Out] = a.HardSigmoid(a.Linear(o.Name, x, o.Weight.Outward(o.Weight.Data), o.Bias.Data))
		case o.Act != "":
			return nil, fmt.Errorf("%s cannot be exported: a readout cannot have the activation %s", o.Name, o.Act)
		case o.Type == graph.Softmax:
			tensors[o.Out] = a.Softmax(o.Name, x)
		case o.Type == graph.Sigmoid:
			tensors[o.Out] = a.Sigmoid(o.Name, x)
		case o.Type == graph.Linear:
			tensors[o.Out] = a.Linear(o.Name, x, o.Weight.Outward(o.Weight.Data), o.Bias.Data)
		default:
			return nil, fmt.Errorf("%s cannot be exported: a readout cannot have the operation %q", o.Name, o.Type)
		}
		if !slices.ContainsFunc(g.Ops, func(next graph.Op) bool { return slices.Contains(next.In, o.Out) }) {
			outputs = append(outputs, Output[T]{o.Name, tensors[o.Out], g.Values[o.Out].C})
		}
	}
	return outputs, nil
}
