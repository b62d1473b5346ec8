package qat

import (
	"math"
	"slices"

	"pupil/internal/base/parallel"
	"pupil/internal/net/graph"
	"pupil/internal/net/integer"
)

// Simulation computes a student's integer network in float32. Only the biases, which have 32 bits there, are not rounded.
type Simulation struct {
	// Graph has the student's tensors and outputs, and rounds the activations. It takes the weights of Round, whose gradients stand for those of the
	// exact weights.
	Graph *graph.Graph

	student *graph.Graph
	grids   map[int]integer.Grid
}

// Simulate returns the Simulation for the ranges of Calibrate.
func (s Student) Simulate(ranges []float32) (*Simulation, error) {
	grids, err := integer.Grids(s.Graph, integer.Config{Ranges: ranges, Boxes: s.Boxes})
	if err != nil {
		return nil, err
	}
	return &Simulation{withRoundings(s.Graph, grids), s.Graph, grids}, nil
}

// Outline returns a graph that cannot run, but takes about as much memory as a Simulation's will.
func Outline(g *graph.Graph) *graph.Graph {
	grids := map[int]integer.Grid{}
	for v, shape := range g.Values {
		grid := integer.Grid{Out: make([]graph.Rounding, shape.C)}
		if g.Maker(v).Act == graph.HardSwish {
			grid.Inner = grid.Out
			grid.Inner[0].Scale = 1 // unlike the others, as in a balanced value
		}
		grids[v] = grid
	}
	delete(grids, g.Value(graph.Projection))
	return withRoundings(g, grids)
}

// withRoundings rounds the values that have a grid. Each keeps its number, except for the image.
func withRoundings(g *graph.Graph, grids map[int]integer.Grid) *graph.Graph {
	b := builder{graph.Builder{Graph: new(*g)}}
	b.Ops, b.Values = nil, slices.Clone(b.Values)
	image := b.Op(rounding("pixels", 0, grids[0].Out), b.Values[0])
	for _, o := range g.Ops {
		o.In = slices.Clone(o.In)
		for i, v := range o.In {
			if v == 0 {
				o.In[i] = image
			}
		}
		if grid, rounds := grids[o.Out]; rounds { // a projection is not part of the integer network
			last := rounding(o.Name, b.compute(o, grid.Inner), grid.Out)
			last.Out = o.Out
			o = last
		}
		b.Ops = append(b.Ops, o)
	}
	return b.Graph
}

func rounding(name string, value int, grid []graph.Rounding) graph.Op {
	return graph.Op{Type: graph.FakeQuantize, Name: name, In: []int{value}, Grid: grid}
}

type builder struct{ graph.Builder }

// compute adds an operation with the roundings inside it, and returns its unrounded result. inner is that of its integer.Grid.
func (b *builder) compute(o graph.Op, inner []graph.Rounding) int {
	shape := b.Values[o.Out]
	gated := func(x int, gate graph.Op, steps float32) int {
		gate.Name, gate.In = o.Name, []int{x}
		grid := slices.Repeat([]graph.Rounding{{Scale: 1 / steps, Zero: math.MinInt8}}, shape.C)
		return b.Op(graph.Op{Type: graph.Product, Name: o.Name, In: []int{x, b.Op(rounding(o.Name, b.Op(gate, shape), grid), shape)}}, shape)
	}
	switch {
	case o.Act == graph.SiLU:
		return gated(o.In[0], graph.Op{Type: graph.Sigmoid}, 256)
	case inner == nil:
		return b.Op(o, shape)
	}
	o.Act = ""
	x := b.Op(rounding(o.Name, b.Op(o, shape), inner), shape)
	if len(slices.Compact(slices.Clone(inner))) == 1 { // channels that are not balanced need no gate
		return b.Op(graph.Op{Type: graph.Activate, Name: o.Name, In: []int{x}, Act: graph.HardSwish}, shape)
	}
	return gated(x, graph.Op{Type: graph.Activate, Act: graph.HardSigmoid}, 255)
}

// Round copies a state, with the weights as the integer network has them.
func (s *Simulation) Round(rounded, exact *graph.State, threads int) {
	copy(rounded.Params, exact.Params)
	copy(rounded.Buffers, exact.Buffers)
	parallel.For(len(s.student.Ops), threads, func(i int) {
		switch o := s.student.Ops[i]; {
		case s.grids[o.Out].Out == nil:
		case o.Filters():
			roundFilters(o.Weight.Of(rounded.Params), o.Weight.Shape[0], o.Weight.Shape[1], s.grids[o.In[0]].Out)
		case o.Type == graph.PReLU: // whose slopes share a step
			roundFilters(o.Weight.Of(rounded.Params), 1, 1, []graph.Rounding{{Scale: 1}})
		}
	})
}

// roundFilters rounds weights [taps, inputs of a group, outputs] in place. The integer network has each weight times the step of its input, in 127 steps
// up to the largest of its output channel. A batch norm scales a whole output channel, so it need not be folded first.
func roundFilters(weights []float32, outputs, inputs int, in []graph.Rounding) {
	const even = 3 << 22                  // see graph.Rounding.Apply
	width := outputs / (len(in) / inputs) // of a group's outputs
	each := func(steps []float32, f func(weights, steps []float32, unit float32)) {
		for row := range len(weights) / outputs {
			for k, c := 0, row%inputs; k < outputs; k, c = k+width, c+inputs {
				f(weights[row*outputs+k:][:width], steps[k:][:width], in[c].Scale)
			}
		}
	}
	steps := slices.Repeat([]float32{1e-30}, outputs)
	each(steps, func(weights, steps []float32, unit float32) {
		unit /= math.MaxInt8
		for k, w := range weights {
			if step := w * unit; step > steps[k] || -step > steps[k] {
				steps[k] = max(step, -step)
			}
		}
	})
	each(steps, func(weights, steps []float32, unit float32) {
		inverse := 1 / unit
		for k, w := range weights {
			step := steps[k] * inverse
			weights[k] = step * (float32(w/step+even) - even)
		}
	})
}
