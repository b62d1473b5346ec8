package shrink

import (
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
)

// piece is a part of a vector: a map that has been flattened, or a shorter vector.
type piece struct {
	value  int
	planar bool // see graph.Flattening
}

// unflatten returns a graph in which a dense layer on flattened maps is a sum of convolutions, one over each whole map, so that the maps' channels can be cut.
// The reader of ONNX files does that only for a single map that the layer follows at once.
func unflatten(g *graph.Graph, outputs []int) *graph.Graph {
	b := graph.Builder{Graph: editable(g)}
	b.Ops = nil
	pieces := map[int][]piece{} // of the vectors that have a flattened map
	for _, o := range g.Ops {
		switch from := pieces[o.In[0]]; {
		case o.Type == graph.Linear && from != nil:
			addOverPieces(&b, o, from)
			continue
		case slices.Contains(outputs, o.Out):
		case o.Type == graph.Rearrange && g.Flattens(o):
			pieces[o.Out] = []piece{{o.In[0], o.Planar()}}
		case o.Type == graph.Activate || o.Type == graph.Sigmoid:
			for _, p := range from {
				p.value = b.Op(graph.Op{Type: o.Type, Name: o.Name, Act: o.Act, In: []int{p.value}}, b.Values[p.value])
				pieces[o.Out] = append(pieces[o.Out], p)
			}
		case o.Type == graph.Concat && slices.ContainsFunc(o.In, func(v int) bool { return pieces[v] != nil }):
			for _, v := range o.In {
				if pieces[o.Out] = append(pieces[o.Out], pieces[v]...); pieces[v] == nil {
					pieces[o.Out] = append(pieces[o.Out], piece{value: v})
				}
			}
		}
		b.Ops = append(b.Ops, o)
	}
	return b.Prune(outputs...)
}

// addOverPieces adds the operations that compute a linear layer's value from the pieces of its input.
func addOverPieces(b *graph.Builder, linear graph.Op, pieces []piece) {
	out, first, sum := b.Values[linear.Out], 0, 0
	for i, p := range pieces {
		in, o := b.Values[p.value], linear
		rows := subset.All(in.Len())
		for j := range rows {
			if rows[j] = first + j; p.planar {
				rows[j] = first + j%in.C*in.H*in.W + j/in.C
			}
		}
		first += in.Len()
		o.Type, o.In, o.Act, o.Window = graph.Conv, []int{p.value}, "", graph.Window{Size: in.H, Columns: in.W, Stride: 1}
		o.Weight = holding(o.Weight, asMatrix(o.Weight.Data, out.C).pick(rows, subset.All(out.C)).data, out.C, in.C, in.H, in.W)
		if i == 0 {
			sum = b.Op(o, out)
			continue
		}
		o.Bias = holding(o.Bias, make([]float32, out.C), out.C)
		sum = b.Add(b.Op(o, out), sum, "")
	}
	last := &b.Ops[len(b.Ops)-1]
	last.Out, last.Act = linear.Out, linear.Act
}
