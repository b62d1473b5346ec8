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
	tolerated   = 0.07 // error of the outputs, relative to their length; it changes about 1% of the answers
	cheap       = 0.25 // share of the multiply-adds that can be spared while int8 is still faster
)

// spare lets the first layers compute in float32, if the outputs are otherwise far off: as few as bring the error within what is tolerated. If the cheap ones
// are not enough, all do, and int8 only makes the file smaller.
//
// The first maps of MobileNetV3 need more than 8 bits, however they are scaled or clipped.
func (c Config) spare(exact *graph.Graph, sparing func(n int) *graph.Graph) (*graph.Graph, error) {
	c.Progress, c.Images = nil, subset.Spread(c.Images, trialImages)
	want, err := c.outputs(exact)
	if err != nil {
		return nil, err
	}
	good := func(n int) bool {
		got, failed := c.outputs(sparing(n).Simulate())
		err = cmp.Or(err, failed)
		return distance(got, want) <= tolerated
	}
	n := 0
	if places := cuts(exact); !good(0) {
		places = append(places, len(exact.Values))
		n = places[sort.Search(len(places)-1, func(i int) bool { return good(places[i]) })]
	}
	return sparing(n), err
}

// cuts are the numbers of first operations that are cheap, and of whose values only the last is used later.
func cuts(g *graph.Graph) (places []int) {
	for n := 1; n < g.Value(graph.Pooled) && Share(g, n) <= cheap; n++ {
		if !slices.ContainsFunc(g.Ops[n:], func(later graph.Op) bool { return slices.Min(later.In) < n }) {
			places = append(places, n)
		}
	}
	return places
}

// Share is that of a graph's first n operations in its multiply-adds.
func Share(g *graph.Graph, n int) float64 {
	var first, all int64
	for i, o := range g.Ops {
		all += g.Outline(o).MultiplyAdds
		if i < n {
			first = all
		}
	}
	return float64(first) / float64(all)
}

// outputs are what a graph gives for all images: logits minus their mean, which alone decide, or without a classifier the pooled features.
func (c Config) outputs(g *graph.Graph) (all []float32, err error) {
	last := max(g.Value(graph.Logits), g.Value(graph.Pooled))
	err = c.observe(g, []int{last}, func(values [][]float32) {
		var mean float32
		if last == g.Value(graph.Logits) {
			for _, v := range values[last] {
				mean += v / float32(len(values[last]))
			}
		}
		for _, v := range values[last] {
			all = append(all, v-mean)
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
