package shrink

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
)

// channels returns the teacher's channels of a value that a plan keeps, in their order, and those that it cuts.
func (s *Survey) channels(p plan, value int) (kept, cut []int) {
	first := 0
	for _, run := range s.spans[value] {
		order := subset.All(run.channels)
		if run.set >= 0 {
			order = s.sets[run.set].order
		}
		for rank, c := range order {
			if rank < p.width(run) {
				kept = append(kept, first+c)
			} else {
				cut = append(cut, first+c)
			}
		}
		first += run.channels
	}
	slices.Sort(kept)
	return kept, cut
}

// narrow returns the teacher with only a plan's channels. Every operation keeps its place until finish: the sum of a dropped branch copies the block's input.
func (s *Survey) narrow(p plan) *graph.Graph {
	g := editable(s.net)
	for i := range g.Ops {
		o := &g.Ops[i]
		g.Values[o.Out] = s.shape(p, o.Out)
		in, out := s.net.Values[o.In[0]], s.net.Values[o.Out]
		if o.Weight == nil || g.Values[o.In[0]] == in && g.Values[o.Out] == out {
			continue
		}
		inputs, _ := s.channels(p, o.In[0])
		outputs, _ := s.channels(p, o.Out)
		weights, shape := asMatrix(o.Weight.Data, out.C), slices.Clone(o.Weight.Shape)
		rows := subset.All(weights.rows)
		if shape[0] = len(outputs); o.MixesChannels() {
			shape[1] = len(inputs)
			rows = rows[:weights.rows/in.C*len(inputs)]
			for j := range rows {
				rows[j] = j/len(inputs)*in.C + inputs[j%len(inputs)]
			}
		}
		o.Weight = holding(o.Weight, weights.pick(rows, outputs).data, shape...)
		if o.Bias != nil {
			o.Bias = holding(o.Bias, elements(o.Bias.Data, outputs).data, len(outputs))
		}
	}
	for _, b := range s.branches {
		if o, n := &g.Ops[b.sum()], g.Values[b.skip].C; p.dropped[b.sum()] {
			o.Type, o.In = graph.Rescale, []int{b.skip}
			o.Weight, o.Bias = graph.Constant("", slices.Repeat([]float32{1}, n), n), graph.Constant("", make([]float32, n), n)
		}
	}
	return g
}

// holding returns a tensor of the same name and kind with other values.
func holding(p *graph.Param, data []float32, shape ...int) *graph.Param {
	p = new(*p)
	p.Data, p.Len, p.Shape = data, len(data), shape
	return p
}

// elements copies some elements of a vector into a matrix of one row.
func elements(v []float32, at []int) matrix { return asMatrix(v, len(v)).pick([]int{0}, at) }

// compensate lets the channels of a narrowed graph stand in for those that were cut. If the cut ones are about x A + c for the kept ones x, and had the
// weights W, a layer's weights gain A W and its bias c W.
func (s *Survey) compensate(ctx context.Context, g *graph.Graph, p plan) error {
	a := s.algebra()
	for i, o := range s.net.Ops {
		kept, cut := s.channels(p, o.In[0])
		if !o.MixesChannels() || cut == nil || p.dropped[i] || ctx.Err() != nil {
			continue
		}
		m := s.moments[o.In[0]]
		second, centre := m.about(a, o)
		mix := a.solve(a.inverseRoot(second.pick(kept, kept), m.ridge()), second.pick(kept, cut))
		constant := a.addProduct(elements(centre, cut), elements(scaled(centre, -1), kept), mix)
		outputs, _ := s.channels(p, o.Out)
		old, weights := asMatrix(o.Weight.Data, o.Bias.Len), asMatrix(g.Ops[i].Weight.Data, len(outputs))
		for tap := range weights.rows / len(kept) {
			lost := old.view(tap*len(centre), len(centre), 0, old.cols).pick(cut, outputs)
			a.addProduct(weights.view(tap*len(kept), len(kept), 0, len(outputs)), mix, lost)
			a.addProduct(asMatrix(g.Ops[i].Bias.Data, len(outputs)), constant, lost)
		}
	}
	return ctx.Err()
}

// finish removes the dropped branches from a narrowed graph, and what only described the teacher.
func (s *Survey) finish(g *graph.Graph, p plan) *graph.Graph {
	for _, b := range s.branches {
		if o := g.Ops[b.sum()]; p.dropped[b.sum()] {
			redirect(g, o.Out, o.In[0])
		}
	}
	g.Name, g.Params, g.Buffers = "", nil, nil
	return g.Prune(s.outputs...)
}
