//go:build slow

package nn_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/internal/tools/testmodel"
)

// Frozen stages get no gradient, and change neither the statistics nor the gradients of the others.
func TestFrozenStages(t *testing.T) {
	for architecture, stages := range map[string]int{"mobilenet_v3_small": 5, "resnet50": 5, "resnet20": 3} {
		n, err := nn.New(arch.Config{Architecture: architecture, Width: 0.25, Size: 48, Channels: 3, Outputs: 3})
		if err != nil {
			t.Fatal(err)
		}
		s := n.NewState()
		n.Init(s, 1)
		step := func(freeze int) (c train.Config, told int, err error) {
			c = train.Config{
				Batch: 4, Outputs: []graph.Output{graph.Logits}, Freeze: freeze, Gradients: noise(len(s.Params)), Statistics: make([]float32, len(s.Buffers)),
				Loss:       func(_, gradients [][]float32) (float64, error) { return float64(copy(gradients[0], noise(12))), nil },
				OnGradient: func(int) { told++ },
			}
			training, err := train.New(n.Graph(), s, c)
			if err == nil {
				defer training.Close()
				err = training.Run(noise(4 * 48 * 48 * 3))
			}
			return c, told, err
		}
		want, _, _ := step(0)
		before := 0
		for freeze := 1; freeze < stages; freeze++ {
			got, told, err := step(freeze)
			if err != nil || told != len(n.Params()) || !slices.Equal(got.Statistics, want.Statistics) {
				t.Fatalf("%s with %d frozen: %v; %d gradients, or other statistics", architecture, freeze, err, told)
			}
			frozen := slices.IndexFunc(got.Gradients, func(g float32) bool { return g != 0 })
			if d := testmodel.Distance(got.Gradients[frozen:], want.Gradients[frozen:]); frozen <= before || d > 1e-4 {
				t.Errorf("%s with %d frozen: the first %d gradients are 0, and the others differ by %g", architecture, freeze, frozen, d)
			}
			before = frozen
		}
		if _, _, err := step(stages); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("has %d stages", stages)) {
			t.Errorf("%s with all frozen: %v", architecture, err)
		}
	}
}

func TestDroppedGraphsAreCollected(t *testing.T) {
	n := mustNew(t, tiny)
	s := n.NewState()
	n.Init(s, 1)
	build := func(times int) uint64 {
		for range times {
			training, err := train.New(n.Graph(), s, train.Config{
				Batch: 16, Outputs: []graph.Output{graph.Logits}, Loss: meanSquare,
				Gradients: make([]float32, len(s.Params)), Statistics: make([]float32, len(s.Buffers)),
			})
			if err != nil {
				t.Fatal(err)
			}
			if err := training.Run(make([]float32, 16*8*8)); err != nil {
				t.Fatal(err)
			}
		}
		runtime.GC()
		runtime.GC() // pools keep what they have for one cycle
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	first := build(5)
	if last := build(20); last > first+1<<20 {
		t.Errorf("the heap grew from %d to %d bytes with 20 graphs that nobody uses", first, last)
	}
}
