package quantize

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
)

const (
	trialImages = 16   // that each choice is tried on
	trialMaps   = 4    // in their place, where each gives a map of logits
	tolerated   = 0.07 // error of the outputs, relative to their length; it changes about 1% of the answers
	cheap       = 0.25 // share of the multiply-adds that can be spared while int8 is still faster
)

// spare lets some layers compute in float32, with the finest weights, if the outputs are otherwise far off. It takes the first of these that is enough:
//
//  1. As few of the first layers as possible. The first maps of MobileNetV3 need more than 8 bits, however they are scaled or clipped.
//  2. The layers around fragile values, whose rounding alone does much harm. MobileNetV4 has such a block in its middle.
//  3. All layers, so that int8 only makes the file smaller.
func (c Config) spare(exact, rounded, finest *graph.Graph) (*graph.Graph, error) {
	trials := trialImages
	if exact.Shape(graph.Logits).H > 1 {
		trials = trialMaps
	}
	c.Progress, c.Images = nil, subset.Spread(c.Images, trials)
	want, err := c.outputs(exact)
	if err != nil {
		return nil, err
	}
	off := func(g *graph.Graph) float64 {
		got, failed := c.outputs(g.Simulate())
		err = cmp.Or(err, failed)
		return distance(got, want)
	}
	first := func(n int) *graph.Graph { return rounded.Spare(func(v int) bool { return v < n }, finest) }
	if off(first(0)) <= tolerated {
		return first(0), err
	}
	places := cuts(exact)
	if i := sort.Search(len(places), func(i int) bool { return off(first(places[i])) <= tolerated }); i < len(places) {
		return first(places[i]), err
	}
	fragile := func(value int) bool {
		alone := rounded.Spare(func(v int) bool { return v != value }, exact)
		return off(alone) > tolerated/3
	}
	if g := rounded.Spare(fragile, finest); Spared(g) <= cheap && off(g) <= tolerated {
		return g, err
	}
	return first(len(exact.Values)), err
}

// cuts are the numbers of first operations that are cheap, and of whose values only the last is used later, or by a decoder.
func cuts(g *graph.Graph) (places []int) {
	end, ops := g.Value(graph.Pooled), g.Ops
	if end < 0 {
		end = slices.IndexFunc(ops, func(o graph.Op) bool { return o.Type == graph.Upsample })
		ops = ops[:max(end, 0)]
	}
	for n := 1; n < end && work(g, g.Ops[:n]) <= cheap*work(g, g.Ops); n++ {
		if !slices.ContainsFunc(ops[n:], func(later graph.Op) bool { return slices.Min(later.In) < n }) {
			places = append(places, n)
		}
	}
	return places
}

// Spared is the share of a rounded graph's multiply-adds that are done in float32. The logits always are, so they count only if their input is too.
func Spared(g *graph.Graph) float64 {
	spared := slices.DeleteFunc(slices.Clone(g.Ops), func(o graph.Op) bool {
		return g.Integer(o) || o.Out == g.Value(graph.Logits) && g.Rounded(o.In[0])
	})
	return work(g, spared) / work(g, g.Ops)
}

// work counts the multiply-adds of some of a graph's operations.
func work(g *graph.Graph, ops []graph.Op) (sum float64) {
	for _, o := range ops {
		sum += float64(g.Outline(o).MultiplyAdds)
	}
	return sum
}

// outputs are what a graph gives for all images: logits minus their mean, which alone decide, or without a classifier the pooled features.
func (c Config) outputs(g *graph.Graph) (all []float32, err error) {
	last := max(g.Value(graph.Logits), g.Value(graph.Pooled))
	err = c.observe(g, []int{last}, func(values [][]float32) {
		for cell := range slices.Chunk(values[last], g.Values[last].C) {
			var mean float32
			if last == g.Value(graph.Logits) {
				for _, v := range cell {
					mean += v / float32(len(cell))
				}
			}
			for _, v := range cell {
				all = append(all, v-mean)
			}
		}
	})
	return all, err
}

// distance is |got - want| / |want|.
func distance(got, want []float32) float64 {
	off, length := 0.0, math.SmallestNonzeroFloat64
	for i, v := range want {
		off += float64(got[i]-v) * float64(got[i]-v)
		length += float64(v) * float64(v)
	}
	return math.Sqrt(off / length)
}
