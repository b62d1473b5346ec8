package infer

import (
	"slices"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
)

// frozen is a network with random weights, and these.
func frozen(t *testing.T, c arch.Config) (*Frozen, *graph.State) {
	t.Helper()
	g, err := arch.New(c)
	if err != nil {
		t.Fatal(err)
	}
	s := g.NewState()
	g.Init(s, 1)
	f, err := Freeze(g.Bind(s), FreezeConfig{})
	if err != nil {
		t.Fatal(err)
	}
	return f, s
}

// Blocks on large maps become one step unless there are too many threads for their rows. No bit depends on it.
func TestBottlenecks(t *testing.T) {
	for architecture, want := range map[string]int{"mobilenet_v2": 6, "mobilenet_v2_tf": 6, "mobilenet_v3_large": 3} {
		f, s := frozen(t, arch.Config{Architecture: architecture, Width: 1, Size: 224, Channels: 3})
		run := func(threads int) (features []float32, blocks int) {
			i, err := New(f, Config{Batch: 1, Values: f.net.ValuesOf(graph.Pooled), Places: make(chan struct{}, threads)})
			if err != nil {
				t.Fatal(err)
			}
			if err := i.Run(s.Params[:224*224*3]); err != nil {
				t.Fatal(err)
			}
			return i.Value(f.net.Value(graph.Pooled)), (len(f.net.Fuse(f.net.Value(graph.Pooled)).Ops) - len(i.last.program.steps)) / 2
		}
		together, blocks := run(2)
		apart, none := run(15)
		if blocks != want || none != 0 {
			t.Errorf("%s: %d blocks with 2 threads and %d with 15, want %d and 0", architecture, blocks, none, want)
		}
		if !slices.Equal(together, apart) || slices.Max(apart) == 0 {
			t.Errorf("%s: the features differ, or are all 0", architecture)
		}
	}
}
