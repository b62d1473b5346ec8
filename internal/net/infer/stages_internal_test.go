package infer

import (
	"fmt"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
)

// Stages hold every layer once, in order, each of as many images as the one before it or more, the last of the batch.
func TestStagesCoverTheNetwork(t *testing.T) {
	for _, test := range []struct {
		architecture string
		size, batch  int
		least        int // stages
	}{
		{"mobilenet_v2", 224, 16, 3},
		{"mobilenet_v2", 224, 1, 1},
		{"mobilenet_v2", 224, 5, 2},
		{"mobilenet_v3_large", 320, 50, 3},
		{"resnet50", 224, 16, 3},
		{"resnet101", 224, 3, 2},
		{"resnet18_cifar", 32, 64, 3},
		{"resnet10_cifar", 28, 16, 1},
	} {
		g, err := arch.New(arch.Config{Architecture: test.architecture, Width: 1, Outputs: 10, Size: test.size, Channels: 3})
		if err != nil {
			t.Fatal(err)
		}
		n, wanted := Plan(g, FreezeConfig{}), g.ValuesOf(graph.Logits, graph.Pooled, graph.FeatureMap)
		stages := n.stages(wanted, test.batch)
		if len(stages) < test.least || stages[0].from != 0 || stages[len(stages)-1].images != test.batch {
			t.Errorf("%s: %d stages, from value %d, the last of %d images",
				test.architecture, len(stages), stages[0].from, stages[len(stages)-1].images)
		}
		var all []graph.Op
		images := 1
		for i, s := range stages {
			if s.images < images || len(s.ops) == 0 {
				t.Errorf("%s: stage %d has %d layers, %d images after %d", test.architecture, i, len(s.ops), s.images, images)
			}
			if i > 0 && all[len(all)-1].Out != s.from {
				t.Errorf("%s: stage %d begins with value %d", test.architecture, i, s.from)
			}
			images = s.images
			all = append(all, s.ops...)
		}
		list := n.net.Fuse(wanted...).Ops
		if !slices.EqualFunc(all, list, func(a, b graph.Op) bool { return a.Name == b.Name && a.Out == b.Out }) {
			t.Errorf("%s: the stages have %d layers, the network %d", test.architecture, len(all), len(list))
		}
	}
}

// Threads compute nearly all of a small network apart, and what has many weights together.
func TestThreadsDivideTheNetwork(t *testing.T) {
	for _, test := range []struct {
		architecture string
		size, batch  int
		threads      int
		together     int // layers
	}{
		{"mobilenet_v2", 224, 16, 2, 2},
		{"mobilenet_v2", 224, 16, 8, 2},
		{"mobilenet_v2_cifar", 32, 8, 8, 3},
		{"resnet50", 224, 64, 2, 2},
		{"resnet50", 224, 16, 16, 44},
	} {
		g, err := arch.New(arch.Config{Architecture: test.architecture, Width: 1, Outputs: 10, Size: test.size, Channels: 3})
		if err != nil {
			t.Fatal(err)
		}
		n, wanted := Plan(g, FreezeConfig{}), g.ValuesOf(graph.Logits, graph.Pooled)
		_, first, last := n.divided(wanted, test.batch, test.threads)
		if all := len(n.net.Fuse(wanted...).Ops); len(first)+len(last.ops) != all || len(last.ops) != test.together {
			t.Errorf("%s, %d images, %d threads: of %d layers %d apart and %d together, want %d",
				test.architecture, test.batch, test.threads, all, len(first), len(last.ops), test.together)
		}
		if len(first) > 0 && first[len(first)-1].Out != last.from {
			t.Errorf("%s: the layers together begin with value %d", test.architecture, last.from)
		}
	}
}

// However a network is cut into stages, also where chunks overlap: the same bits.
func TestStagesDoNotMatter(t *testing.T) {
	const batch = 7
	for _, c := range []arch.Config{
		{Architecture: "resnet18", Width: 0.125, Outputs: 3, Size: 40, Channels: 3, Projection: 4},
		{Architecture: "resnet50_cifar", Width: 0.125, Outputs: 3, Size: 9, Channels: 3},
		{Architecture: "mobilenet_v2", Width: 0.25, Outputs: 3, Size: 33, Channels: 1},
		{Architecture: "mobilenet_v3_small", Width: 0.25, Outputs: 3, Size: 40, Channels: 3},
	} {
		n, _ := frozen(t, c)
		images := make([]float32, batch*n.net.Values[0].Len())
		for i := range images {
			images[i] = float32(random.New(random.PurposeTest, uint64(i)).Uniform(-1, 1))
		}
		wanted := n.net.ValuesOf(graph.Logits, graph.Pooled, graph.Projection, graph.FeatureMap)
		list := n.net.Fuse(wanted...).Ops
		cuts := n.cuts(list, wanted)
		if len(cuts) < 3 {
			t.Fatalf("%s can be cut in %d places", c.Architecture, len(cuts))
		}
		var want map[int][]float32
		for _, sizes := range [][]int{{batch}, {1, batch}, {3, batch}, {2, 5, batch}, {1, 2, 3, batch}} {
			i, err := New(n, Config{Batch: batch, Values: wanted})
			if err != nil {
				t.Fatal(err)
			}
			var stages []stage
			for k, images := range sizes {
				begin, end := cuts[k*len(cuts)/len(sizes)], len(list)
				if k+1 < len(sizes) {
					end = cuts[(k+1)*len(cuts)/len(sizes)]
				}
				stages = append(stages, stage{ops: list[begin:end], images: images})
				if begin > 0 {
					stages[k].from = list[begin-1].Out
				}
			}
			i.last = i.segments(stages, i.outputs, &i.ws)
			got := map[int][]float32{}
			for range 2 { // the second run has dirty buffers
				if err := i.Run(images); err != nil {
					t.Fatal(err)
				}
			}
			for v, m := range i.outputs {
				got[v] = m.Data
			}
			if want == nil {
				want = got
			}
			for v := range want {
				if !slices.Equal(got[v], want[v]) {
					t.Errorf("%s in stages of %s images: value %d has other bits", c.Architecture, fmt.Sprint(sizes), v)
				}
			}
		}
	}
}
