package shrink_test

import (
	"testing"

	"pupil/coordinator/plan/shrink"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/integer"
)

func footprint(g *graph.Graph) (flash, ram int, err error) {
	c, _, err := arch.List(g, nil)
	f, err := integer.Estimate(must(arch.New(must(c, err))), nil)
	return f.Flash, f.RAM, err
}

// Flash is saved in the wide last layer, and RAM on the large first map.
func TestBudgetCutsWhereTheBytesAre(t *testing.T) {
	const plenty = 1 << 30
	b := graph.NewBuilder(32, 3)
	x := b.Conv(0, graph.Filter{Name: "first", Outputs: 64, Size: 1, Stride: 1, Act: graph.ReLU})
	x = b.Conv(x, graph.Filter{Name: "middle", Outputs: 8, Size: 1, Stride: 8})
	b.Pool(b.Conv(x, graph.Filter{Name: "last", Outputs: 512, Size: 3, Stride: 1, Act: graph.ReLU}))
	g := drawn(b.Graph)
	s := must(shrink.Measure(t.Context(), g, images(g, 32, 1), shrink.Config{Backbone: true}))
	leastFlash, leastRAM, _ := footprint(shrink.Smallest(g))
	for _, c := range []struct {
		flash, ram  int
		first, last [2]int // the bounds of their channels
	}{
		{plenty, plenty, [2]int{64, 64}, [2]int{512, 512}},
		{30_000, plenty, [2]int{16, 64}, [2]int{224, 288}},
		{plenty, 50_000, [2]int{32, 32}, [2]int{512, 512}},
		{leastFlash, leastRAM, [2]int{16, 16}, [2]int{64, 64}},
	} {
		cut := must(must(s.Allot(shrink.Budget{Flash: c.flash, RAM: c.ram, Area: 1, Footprint: footprint})).Cut(t.Context()))
		flash, ram, err := footprint(cut)
		first, last := named(cut, "first").Bias.Len, cut.Shape(graph.Pooled).C
		if err != nil || flash > c.flash || ram > c.ram || first < c.first[0] || first > c.first[1] || last < c.last[0] || last > c.last[1] {
			t.Errorf("%+v: %d and %d bytes with %d and %d channels: %v", c, flash, ram, first, last, err)
		}
	}
}
