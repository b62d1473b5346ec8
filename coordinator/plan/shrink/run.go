package shrink

import (
	"context"
	"errors"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
)

const (
	batch        = 8
	largeFilters = 1 << 20 // weights, above which Winograd's form of them takes too much memory
)

var errNotFinite = errors.New("the network gives values that are not finite, so it cannot be cut; check its weights and the normalisation of its images")

// part computes some values of a network from an earlier one.
type part struct {
	frozen *infer.Frozen
	shapes []graph.Shape
	from   int
	wanted []int // without from
	batch  int
	slots  chan struct{}
}

func (s *Survey) part(g *graph.Graph, from int, wanted ...int) *part {
	wanted = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(wanted))), func(v int) bool { return v == from })
	g = editable(g)
	g.Values[0] = g.Values[from]
	redirect(g, from, 0)
	g = g.Prune(wanted...)
	large := slices.ContainsFunc(g.Ops, func(o graph.Op) bool { return o.Type == graph.Conv && o.Size > 1 && o.Weight.Len > largeFilters })
	frozen, _ := infer.Freeze(g, infer.FreezeConfig{Direct: large}) // Measure has checked the operations
	return &part{frozen, g.Values, from, wanted, batch, s.slots}
}

// each calls visit for each input in turn, which it may replace. The values that visit looks up are valid until it returns.
func (p *part) each(ctx context.Context, inputs [][]float32, visit func(image int, value func(v int) []float32)) (err error) {
	var run *infer.Inference
	n, size := min(p.batch, len(inputs)), p.shapes[0].Len()
	if len(p.wanted) > 0 {
		if run, err = infer.New(p.frozen, infer.Config{Batch: n, Values: p.wanted, Places: p.slots}); err != nil {
			return err
		}
		defer run.Close()
	}
	x := make([]float32, n*size)
	for i, input := range inputs {
		if err = ctx.Err(); err == nil && run != nil && i%n == 0 {
			for j, next := range inputs[i:min(i+n, len(inputs))] {
				copy(x[j*size:], next)
			}
			err = run.Run(x)
		}
		if err != nil {
			return err
		}
		visit(i, func(v int) []float32 {
			if v == p.from {
				return input
			}
			return run.Value(v)[i%n*p.shapes[v].Len():][:p.shapes[v].Len()]
		})
	}
	return nil
}

// advance replaces each input by the part's only value.
func (p *part) advance(ctx context.Context, inputs [][]float32) error {
	if len(p.wanted) == 0 {
		return nil
	}
	return p.each(ctx, inputs, func(i int, value func(int) []float32) { inputs[i] = slices.Clone(value(p.wanted[0])) })
}

// editable returns a graph whose operations and shapes can be replaced.
func editable(g *graph.Graph) *graph.Graph {
	g = new(*g)
	g.Ops, g.Values = slices.Clone(g.Ops), slices.Clone(g.Values)
	return g
}

// redirect makes the readers of a value read another.
func redirect(g *graph.Graph, from, to int) {
	for i, o := range g.Ops {
		for j, v := range o.In {
			if v == from {
				g.Ops[i].In = slices.Clone(g.Ops[i].In)
				g.Ops[i].In[j] = to
			}
		}
	}
}

// pixels returns up to n pixels of a map, which are spread evenly by the golden ratio and differ from image to image.
func pixels(s graph.Shape, n, image int) []int {
	all := s.H * s.W
	list := subset.All(min(n, all))
	for i := range list {
		from, to := i*all/len(list), (i+1)*all/len(list)
		_, offset := math.Modf(float64(float64(image*len(list)+i) * math.Phi))
		list[i] = from + int(offset*float64(to-from))
	}
	return list
}

func finite(x []float32) bool { return kernel.SumSquares(x) <= math.MaxFloat64 }
