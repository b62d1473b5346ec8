package integer

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/tflite"
)

// lowered is a student's graph in the operations that have an integer form, but still in float32.
type lowered struct {
	*graph.Graph
	at map[int]int // its values, by the student's
}

const purpose = "become an integer network"

func lower(g *graph.Graph) (l lowered, err error) {
	if g.Fixed != nil {
		return l, fmt.Errorf("%s cannot %s, since it is a vision transformer; train a convolutional student from it", g.Title(), purpose)
	}
	g, output := legalise(g.Fold().Ungroup(func(graph.Op) bool { return false })), graph.Logits
	if g.Value(output) < 0 {
		output, g.Outputs = graph.Pooled, maps.Clone(g.Outputs)
		if v := g.ValueAs(graph.AsUnnormalized); v >= 0 { // the Ethos-U cannot normalise a vector, and cosines do not need that
			g.Outputs[output] = v
		}
	}
	l.Graph, l.at = g.LowerTraced(output)
	if err := operations.Check(l.Graph, purpose); err != nil {
		return l, err
	}
	// If all channels are normalised alike, a mean of a whole grey level loses nothing more to rounding. With 127.5 every pixel would be a tie.
	if first := l.Ops[0]; uniform(first.Weight.Data) && uniform(first.Bias.Data) && first.Weight.Data[0] != 0 {
		for c, level := range first.Weight.Data {
			first.Bias.Data[c] = level * float32(math.Round(float64(first.Bias.Data[c]/level)))
		}
	}
	return l, tflite.Check(l.Graph)
}

func uniform(values []float32) bool { return slices.Min(values) == slices.Max(values) }

// keepsRounding reports whether runtimes require an operation's inputs and output to be rounded alike.
func keepsRounding(o graph.Op) bool {
	return slices.Contains([]graph.Type{graph.MaxPool, graph.AveragePool, graph.Upsample, graph.Crop, graph.Rearrange, graph.Concat}, o.Type)
}

// legalise splits the concatenations that have too many inputs for TensorFlow Lite Micro. It also copies the output of a sigmoid, whose rounding is fixed,
// where that would have to be shared.
func legalise(g *graph.Graph) *graph.Graph {
	const mostInputs = 10
	b := graph.Builder{Graph: new(*g)}
	b.Ops, b.Values = nil, slices.Clone(g.Values)
	for _, o := range g.Ops {
		shape := g.Values[o.Out]
		for len(o.In) > mostInputs {
			shape.C = 0
			for _, v := range o.In[:mostInputs] {
				shape.C += b.Values[v].C
			}
			o.In = append([]int{b.Op(graph.Op{Type: graph.Concat, Name: o.Name, In: o.In[:mostInputs]}, shape)}, o.In[mostInputs:]...)
		}
		if o.Type == graph.Sigmoid && slices.ContainsFunc(g.Ops, func(next graph.Op) bool { return keepsRounding(next) && slices.Contains(next.In, o.Out) }) {
			o = graph.Op{Type: graph.Activate, Name: o.Name, In: []int{b.Op(o, shape)}, Out: o.Out}
		}
		b.Ops = append(b.Ops, o)
	}
	return b.Graph
}

// outline lowers a graph, which need not be bound, without its filters. Whatever is then done to the graph takes little time.
func outline(g *graph.Graph) (lowered, error) {
	if g.Fixed != nil {
		return lower(g)
	}
	dropFilters := func(ops []graph.Op) {
		for i, o := range ops {
			if o.Filters() && o.Type != graph.Grouped {
				ops[i].Weight = graph.Constant(o.Weight.Name, nil, o.Weight.Shape...)
			}
		}
	}
	g = g.Bind(g.NewState())
	if len(g.Input.Std) != g.Values[0].C { // the architecture's default is for colour
		g.Input = graph.Preparation{}
	}
	dropFilters(g.Ops)
	return lower(g)
}

// Check returns an error if a graph, which need not be bound, has a layer without an integer form.
func Check(g *graph.Graph) error {
	_, err := outline(g)
	return err
}
