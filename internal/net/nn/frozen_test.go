package nn_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"

	"pupil/internal/kernel"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/storage/dir"
)

// withStatistics is the network of the examples, with weights that training has left.
func withStatistics(t testing.TB) (*nn.Network, *graph.State) {
	t.Helper()
	b, err := dir.New("../../../deploy/examples/fashion-teacher")
	if err != nil {
		t.Fatal(err)
	}
	n, s, _, _, err := nn.LoadFolder(context.Background(), b)
	if err != nil {
		t.Fatal(err)
	}
	return n, s
}

// images are smooth images: shapes of random size and place.
func imgs(n, size, channels int) []float32 {
	grain := noise(n * 6)
	x := make([]float32, n*size*size*channels)
	for i := range x {
		p := grain[i/(size*size*channels)*6:]
		v, h := float64(i/channels/size%size)/float64(size), float64(i/channels%size)/float64(size)
		x[i] = float32(math.Sin(7*float64(p[0])*v+float64(p[1])) * math.Cos(9*float64(p[2])*h+float64(p[3])*v+float64(p[4])))
	}
	return x
}

func inferred(t testing.TB, f *nn.Frozen, c nn.InferenceConfig, images []float32) *nn.Inference {
	t.Helper()
	i, err := f.NewInference(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(i.Close)
	for range 2 { // the second run has dirty buffers
		if _, _, err := i.Run(images); err != nil {
			t.Fatal(err)
		}
	}
	return i
}

func freeze(t testing.TB, n *nn.Network, s *graph.State, c infer.FreezeConfig) *nn.Frozen {
	t.Helper()
	f, err := n.Freeze(s, c)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// eachKernel runs a test with all implementations that the CPU has.
func eachKernel(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	best := kernel.Name()
	t.Cleanup(func() {
		if err := kernel.Select(best); err != nil {
			t.Error(err)
		}
	})
	for _, name := range slices.Compact([]string{"generic", best}) {
		if err := kernel.Select(name); err != nil {
			t.Fatal(err)
		}
		t.Run(name, f)
	}
}

// off is how far some values are from others, relative to the size of these.
func off(got, want []float32) float64 {
	var errors, squares float64
	for i, v := range want {
		d := float64(got[i]) - float64(v)
		errors += d * d
		squares += float64(v) * float64(v)
	}
	return math.Sqrt(errors / squares)
}

// Winograd's algorithm changes what trained networks give by rounding only.
func TestWinogradOfTrainedWeights(t *testing.T) {
	eachKernel(t, func(t *testing.T) {
		n, s := withStatistics(t)
		const batch = 5
		images := imgs(batch, n.Config().Size, n.Config().Channels)
		c := nn.InferenceConfig{Batch: batch, Also: []graph.Output{graph.FeatureMap}}
		fast := inferred(t, freeze(t, n, s, infer.FreezeConfig{}), c, images)
		direct := inferred(t, freeze(t, n, s, infer.FreezeConfig{Direct: true}), c, images)
		for _, o := range []graph.Output{graph.Pooled, graph.Logits, graph.FeatureMap} {
			relative := off(fast.Output(o), direct.Output(o))
			t.Logf("%s: %.1e", o, relative)
			// The promise is 1e-3; rounding leaves far less, and none at all would mean that nothing was chosen.
			if !(relative < 2e-5) || relative == 0 {
				t.Errorf("%s: relative error %.2g", o, relative)
			}
		}
	})
}

// The same of trained filters of stride 2, which Freeze computes directly: there are too few of them.
func TestWinogradOfTrainedStrides(t *testing.T) {
	eachKernel(t, func(t *testing.T) {
		n, s := withStatistics(t)
		strided := 0
		for _, p := range n.Params() {
			var stage int
			if _, err := fmt.Sscanf(p.Name, "layer%d.0.conv1.weight", &stage); err != nil || stage < 2 {
				continue
			}
			strided++
			c, k := 16<<(stage-2), 16<<(stage-1)
			g := kernel.Conv{N: 5, H: 56 >> (stage - 1), W: 56 >> (stage - 1), C: c, K: k, R: 3, S: 3, Stride: 2, Pad: 1}
			w, x := s.Params[p.Offset:][:9*c*k], noise(g.N*g.H*g.W*c)
			for i, v := range x {
				x[i] = max(v, 0) // as behind a ReLU
			}
			oh, ow := g.Out()
			var ws kernel.Workspace
			fast, direct := make([]float32, g.N*oh*ow*k), make([]float32, g.N*oh*ow*k)
			kernel.ConvForwardPacked(g, x, kernel.PackWinograd(g, w), kernel.Epilogue{}, fast, &ws)
			kernel.ConvForwardPacked(g, x, kernel.PackConv(g, w), kernel.Epilogue{}, direct, &ws)
			relative := off(fast, direct)
			t.Logf("%s: %.1e", p.Name, relative)
			if !(relative < 1e-5) || relative == 0 {
				t.Errorf("%s: relative error %.2g", p.Name, relative)
			}
		}
		if strided != 3 {
			t.Errorf("%d convolutions of stride 2 in the trained network, not 3", strided)
		}
	})
}

// What an image gives depends neither on the other images in its batch nor on threads.
func TestInferenceOfAnImageIsItsOwn(t *testing.T) {
	for _, c := range []arch.Config{
		{Architecture: "resnet10_cifar", Width: 0.25, Outputs: 3, Size: 28, Channels: 1},
		{Architecture: "resnet50", Width: 0.25, Outputs: 3, Size: 32, Channels: 3, Projection: 5},
		{Architecture: "mobilenet_v2_cifar", Width: 0.25, Outputs: 3, Size: 28, Channels: 1},
		{Architecture: "mobilenet_v3_small", Width: 0.5, Outputs: 3, Size: 40, Channels: 3},
	} {
		n := mustNew(t, c)
		s := n.NewState()
		n.Init(s, 3)
		f := freeze(t, n, s, infer.FreezeConfig{})
		const batch = 7
		images := imgs(batch, c.Size, c.Channels)
		also := []graph.Output{graph.FeatureMap}
		want := inferred(t, f, nn.InferenceConfig{Batch: batch, Also: also}, images)
		for _, threads := range []int{2, 3, 9} {
			got := inferred(t, f, nn.InferenceConfig{Batch: batch, Places: make(chan struct{}, threads-1), Also: also}, images)
			for _, o := range []graph.Output{graph.Pooled, graph.Logits, graph.Projection, graph.FeatureMap} {
				if !slices.Equal(got.Output(o), want.Output(o)) {
					t.Errorf("%s: %s has other bits with %d threads", c.Architecture, o, threads)
				}
			}
		}
		one := len(images) / batch
		for i := range batch {
			got := inferred(t, f, nn.InferenceConfig{Batch: 1}, images[i*one:][:one])
			if w := n.Features(); !slices.Equal(got.Output(graph.Pooled), want.Output(graph.Pooled)[i*w:][:w]) {
				t.Errorf("%s: image %d has other bits alone", c.Architecture, i)
			}
		}
	}
}

// A frozen network does not see later changes of the state, and its size is what was said.
func TestFrozenIsACopy(t *testing.T) {
	n, s := withStatistics(t)
	images := imgs(2, n.Config().Size, n.Config().Channels)
	for _, direct := range []bool{false, true} {
		f := freeze(t, n, s, infer.FreezeConfig{Direct: direct})
		want := slices.Clone(inferred(t, f, nn.InferenceConfig{Batch: 2}, images).Output(graph.Logits))
		kept := slices.Clone(s.Params)
		clear(s.Params)
		if got := inferred(t, f, nn.InferenceConfig{Batch: 2}, images).Output(graph.Logits); !slices.Equal(got, want) {
			t.Error("the logits have changed with the state")
		}
		copy(s.Params, kept)
		if f.Network() != n {
			t.Error("another network")
		}
	}
	if d, w := n.FrozenBytes(infer.FreezeConfig{Direct: true}), n.FrozenBytes(infer.FreezeConfig{}); d < 4*int64(len(s.Params))*9/10 || w < 2*d {
		t.Errorf("%d parameters take %d bytes, with Winograd %d", len(s.Params), d, w)
	}
	if _, err := freeze(t, n, s, infer.FreezeConfig{}).NewInference(nn.InferenceConfig{}); err == nil {
		t.Error("no error where batch is 0")
	}
}

// Weights are prepared once and shared.
func ExampleNetwork_Freeze() {
	n, err := nn.New(arch.Config{Architecture: "resnet10_cifar", Width: 0.125, Outputs: 2, Size: 28, Channels: 1})
	if err != nil {
		panic(err)
	}
	s := n.NewState()
	n.Init(s, 1)
	frozen, err := n.Freeze(s, infer.FreezeConfig{}) // once, for all lanes
	if err != nil {
		panic(err)
	}
	inference, err := frozen.NewInference(nn.InferenceConfig{Batch: 4, Places: make(chan struct{}, 1)})
	if err != nil {
		panic(err)
	}
	defer inference.Close()
	pooled, logits, err := inference.Run(make([]float32, 4*28*28))
	fmt.Println(len(pooled), len(logits), err)
	// Output: 256 8 <nil>
}

// Whole numbers of 8 bits change what trained networks give by little, and by the same on every CPU.
func TestInt8OfTrainedWeights(t *testing.T) {
	eachKernel(t, func(t *testing.T) {
		n, s := withStatistics(t)
		const batch = 5
		images := imgs(batch, n.Config().Size, n.Config().Channels)
		c := nn.InferenceConfig{Batch: batch}
		whole := inferred(t, freeze(t, n, s, infer.FreezeConfig{Quantized: true}), c, images)
		float := inferred(t, freeze(t, n, s, infer.FreezeConfig{}), c, images)
		for _, o := range []graph.Output{graph.Pooled, graph.Logits} {
			relative := off(whole.Output(o), float.Output(o))
			t.Logf("%s: %.1e", o, relative)
			if !(relative < 0.02) || relative == 0 {
				t.Errorf("%s: relative error %.2g", o, relative)
			}
		}
		last := inferred(t, freeze(t, n, s, infer.FreezeConfig{Quantized: true}), nn.InferenceConfig{Batch: 1}, images[len(images)*(batch-1)/batch:])
		if got, want := last.Output(graph.Pooled), whole.Output(graph.Pooled); !slices.Equal(got, want[len(want)-len(got):]) {
			t.Error("an image's features depend on the images beside it")
		}
	})
}

// TestRough has a MobileNet, whose linear layers are rounded too. An image gives the same in any batch, and with any threads.
func TestRough(t *testing.T) {
	eachKernel(t, func(t *testing.T) {
		n, err := nn.New(arch.Config{Architecture: "mobilenet_v3_small", Width: 1, Outputs: 10, Size: 32, Channels: 3})
		if err != nil {
			t.Fatal(err)
		}
		const batch = 5
		s, images, rough := n.NewState(), imgs(batch, 32, 3), infer.FreezeConfig{Rough: true}
		n.Init(s, 1)
		frozen := freeze(t, n, s, rough)
		got := inferred(t, frozen, nn.InferenceConfig{Batch: batch, Places: make(chan struct{}, 2)}, images).Output(graph.Logits)
		want := inferred(t, freeze(t, n, s, infer.FreezeConfig{}), nn.InferenceConfig{Batch: batch}, images).Output(graph.Logits)
		if relative := off(got, want); !(relative < 0.1) || relative < 1e-4 {
			t.Errorf("the logits have a relative error of %.2g", relative)
		}
		if last := inferred(t, frozen, nn.InferenceConfig{Batch: 1}, images[len(images)*(batch-1)/batch:]).Output(graph.Logits); !slices.Equal(last, got[len(got)-len(last):]) {
			t.Error("an image's logits depend on the images beside it, or on the threads")
		}
	})
}
