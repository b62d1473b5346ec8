package shrink

import (
	"cmp"
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/net/graph"
)

// elimination removes a layer's input channels one by one, each time letting the others stand in by least squares, as Optimal Brain Surgeon does with
// weights. For inputs with the second moments H and weights W, removing channel j adds (W Wᵀ)ⱼⱼ / (H⁻¹)ⱼⱼ to the squared error of the outputs.
type elimination struct {
	inverse, weights triangle // H⁻¹ and W Wᵀ, summed over the window
	worth            float64  // of a unit of squared error
}

// triangle is the lower half of a symmetric matrix.
type triangle [][]float64

// remove deletes row and column j, and returns their entries off and on the diagonal.
func (t *triangle) remove(j int) (others []float64, own float64) {
	rows := *t
	others, own = rows[j][:j], rows[j][j]
	for i := j + 1; i < len(rows); i++ {
		others = append(others, rows[i][j])
		rows[i] = slices.Delete(rows[i], j, j+1)
	}
	*t = slices.Delete(rows, j, j+1)
	return others, own
}

// newElimination prepares the removal of the n channels that a reader has from one set.
func (s *Survey) newElimination(r reader, n int) *elimination {
	o := s.net.Ops[r.op]
	a, m := s.algebra(), s.moments[o.In[0]]
	all, _ := m.about(a, o)
	second, k := all.view(r.first, n, r.first, n).clone(), s.net.Values[o.Out].C
	root, weights := a.inverseRoot(second, m.ridge()), newMatrix(n, n)
	for tap := range slices.Chunk(o.Weight.Data, all.rows*k) {
		own := asMatrix(tap, k).view(r.first, n, 0, k)
		a.addProduct(weights, own, own.t())
	}
	multiplyAdds := s.net.Outline(o).MultiplyAdds / int64(all.rows) * int64(n)
	e := &elimination{worth: float64(multiplyAdds) / max(tiny, vector.Dot(second.data, weights.data))}
	inverse := a.product(root, root.t())
	for i := range n {
		e.inverse = append(e.inverse, vector.Convert[float64](inverse.row(i)[:i+1]))
		e.weights = append(e.weights, vector.Convert[float64](weights.row(i)[:i+1]))
	}
	return e
}

// tiny keeps a divisor above 0.
const tiny = 1e-30

func (e *elimination) cost(j int) float64 {
	return e.worth * max(0, e.weights[j][j]) / max(tiny, e.inverse[j][j])
}

// remove takes u Wⱼ from W, with u = (H⁻¹)ⱼ / (H⁻¹)ⱼⱼ, and leaves the inverse of the other channels' moments.
func (e *elimination) remove(j int) {
	u, pivot := e.inverse.remove(j)
	v, square := e.weights.remove(j)
	for i := range u {
		u[i] /= pivot
		v[i] -= float64(square / 2 * u[i])
		inverse, weights, ui, vi, hi := e.inverse[i][:i+1], e.weights[i][:i+1], u[i], v[i], u[i]*pivot
		for k, uk := range u[:i+1] {
			inverse[k] -= float64(hi * uk)
			weights[k] -= float64(ui*v[k]) + float64(vi*uk)
		}
	}
}

// rank orders a set's channels by removing, again and again, the unit that its readers miss least. Each reader counts by its multiply-adds.
func (s *Survey) rank(ctx context.Context, set *channelSet) error {
	var readers []*elimination
	for _, r := range set.readers {
		readers = append(readers, s.newElimination(r, set.widths[0]))
	}
	left := subset.All(set.widths[0])
	set.order, set.lost = make([]int, len(left)), make([]float64, len(left)+1)
	for len(left) > 0 && ctx.Err() == nil {
		gains := make([]float64, len(left)/set.unit)
		for _, e := range readers {
			for j := range left {
				gains[j/set.unit] -= e.cost(j)
			}
		}
		j := vector.Argmax(gains) * set.unit
		for range set.unit {
			width := len(left) - 1
			set.order[width], set.lost[width] = left[j], set.lost[width+1]+tiny
			for _, e := range readers {
				set.lost[width] += e.cost(j)
				e.remove(j)
			}
			left = slices.Delete(left, j, j+1)
		}
	}
	for width := range slices.Backward(set.lost) {
		set.lost[width] /= set.lost[0]
	}
	return ctx.Err()
}

// rankFeatures orders a backbone's features by their variance over the images, since no layer reads them yet. Their damage is half of what dropping them
// does to the cosine, because a new head finds much of a lost feature in the others.
func (s *Survey) rankFeatures(set *channelSet) {
	second, _ := s.moments[s.net.Value(graph.Pooled)].about(s.algebra(), graph.Op{})
	n := len(set.order)
	variances := make([]float64, n/set.unit)
	for c := range n {
		variances[c/set.unit] += max(tiny, float64(second.row(c)[c]))
	}
	slices.SortStableFunc(set.order, func(a, b int) int { return cmp.Compare(variances[b/set.unit], variances[a/set.unit]) })
	kept := make([]float64, n+1)
	for i, c := range set.order {
		kept[i+1] = kept[i] + variances[c/set.unit]
	}
	for _, variance := range kept {
		set.damage = append(set.damage, unbounded(variance/kept[n])/4)
	}
}
