package yolox

import (
	"math"
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
)

// Folded reports whether a state's batch norms are still as Import has made them.
func Folded(g *graph.Graph, s *graph.State) bool {
	return !slices.ContainsFunc(g.Ops[0].Norm.Mean.Of(s.Buffers), func(v float32) bool { return v != 0 })
}

// Unfold readies a Folded state for training, without changing what it computes. Folded filters differ a thousandfold in scale, so no learning rate suits
// them all. Each is scaled to the length 1, and its norm gets the statistics of some images, with the scale and shift that restore its output.
func Unfold(g *graph.Graph, s *graph.State, images [][]float32) error {
	layers := slices.DeleteFunc(slices.Clone(g.Ops), func(o graph.Op) bool { return o.Norm == nil })
	outputs, err := measure(g.Bind(s), layers, images)
	if err != nil {
		return err
	}
	for i, o := range layers {
		n, weights, filters := o.Norm, o.Weight.Of(s.Params), make(moments, len(outputs[i]))
		filters.add(weights)
		for k, out := range outputs[i] {
			const dead = 1e-12 // some of the makers' filters are all but zero
			length, mean := max(math.Sqrt(filters[k].squares), dead), out.sum/out.count
			variance := max(out.squares/out.count-float64(mean*mean), 0) / (length * length)
			for at := k; at < len(weights); at += len(filters) {
				weights[at] = float32(float64(weights[at]) / length)
			}
			n.Mean.Of(s.Buffers)[k], n.Variance.Of(s.Buffers)[k] = float32((mean-float64(n.Shift.Of(s.Params)[k]))/length), float32(variance)
			n.Scale.Of(s.Params)[k], n.Shift.Of(s.Params)[k] = float32(length*math.Sqrt(variance+float64(n.Epsilon))), float32(mean)
		}
	}
	return nil
}

// moments are those of each column of some rows.
type moments []struct{ count, sum, squares float64 }

func (m moments) add(rows []float32) {
	for row := range slices.Chunk(rows, len(m)) {
		for k, v := range row {
			m[k].count++
			m[k].sum += float64(v)
			m[k].squares += float64(float64(v) * float64(v))
		}
	}
}

// measure returns the moments of some layers' outputs.
func measure(bound *graph.Graph, layers []graph.Op, images [][]float32) (outputs []moments, err error) {
	c := infer.Config{Batch: 1}
	for _, o := range layers {
		c.Values, outputs = append(c.Values, o.Out), append(outputs, make(moments, bound.Values[o.Out].C))
	}
	frozen, err := infer.Freeze(bound, infer.FreezeConfig{})
	if err != nil {
		return nil, err
	}
	network, err := infer.New(frozen, c)
	if err != nil {
		return nil, err
	}
	defer network.Close()
	for _, pixels := range images {
		if err := network.Run(pixels); err != nil {
			return nil, err
		}
		for i, v := range c.Values {
			outputs[i].add(network.Value(v))
		}
	}
	return outputs, nil
}
