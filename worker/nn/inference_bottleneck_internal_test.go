package nn

import (
	"slices"
	"testing"
)

// Blocks on large maps become one operation unless there are too many threads for their rows. No bit depends on it.
func TestBottlenecks(t *testing.T) {
	for architecture, want := range map[string]int{"mobilenet_v2": 6, "mobilenet_v2_tf": 6, "mobilenet_v3_large": 3} {
		n, err := New(Config{Architecture: architecture, Width: 1, Size: 224, Channels: 3})
		if err != nil {
			t.Fatal(err)
		}
		s := n.NewState()
		n.Init(s, 1)
		f, err := n.Freeze(s, FreezeConfig{})
		if err != nil {
			t.Fatal(err)
		}
		image := s.Params[:224*224*3]
		run := func(threads int) (features []float32, blocks int) {
			i, err := f.NewInference(InferenceConfig{Batch: 1, Places: make(chan struct{}, threads)})
			if err != nil {
				t.Fatal(err)
			}
			for _, o := range i.last.graph.made {
				if o.name == "frozen bottleneck" {
					blocks++
				}
			}
			if features, _, err = i.Run(image); err != nil {
				t.Fatal(err)
			}
			return features, blocks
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
