package nn_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
)

// selections are all choices of outputs, and some orders.
var selections = [][]graph.Output{
	{graph.Logits},
	{graph.Pooled},
	{graph.Projection},
	{graph.Logits, graph.Pooled},
	{graph.Logits, graph.Projection},
	{graph.Pooled, graph.Projection},
	{graph.Logits, graph.Pooled, graph.Projection},
	{graph.Projection, graph.Pooled, graph.Logits},
}

// projected are networks of each family with a projection.
func projected(t *testing.T) map[string]*nn.Network {
	t.Helper()
	networks := map[string]*nn.Network{}
	for _, name := range []string{"resnet10_cifar", "mobilenet_v2_cifar", "mobilenet_v3_small"} {
		networks[name] = mustNew(t, arch.Config{
			Architecture: name, Width: 0.125, Outputs: 3, Size: 16, Channels: 1, Projection: 5,
		})
	}
	return networks
}

// An announced gradient is final, the zeros of unused heads too, and so are all statistics.
func TestAnnouncedGradientsOfHeadsAreFinal(t *testing.T) {
	n := projected(t)["mobilenet_v3_small"]
	s := n.NewState()
	n.Init(s, 1)
	params := n.Params()
	gradients, statistics := make([]float32, len(s.Params)), make([]float32, len(s.Buffers))
	for _, outputs := range selections {
		for i := range gradients {
			gradients[i] = float32(math.NaN())
		}
		announced := make([][]float32, len(params))
		var first []float32 // statistics
		training, err := train.New(n.Graph(), s, train.Config{
			Batch: 3, Outputs: outputs, Loss: meanSquare, Gradients: gradients, Statistics: statistics,
			OnGradient: func(i int) {
				if first == nil {
					first = slices.Clone(statistics)
				}
				announced[i] = slices.Clone(gradients[params[i].Offset:][:params[i].Len])
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := training.Run(noise(3 * 16 * 16)); err != nil {
			t.Fatal(err)
		}
		training.Close()
		for i, p := range params {
			if !slices.Equal(announced[i], gradients[p.Offset:][:p.Len]) {
				t.Errorf("%v: %s changed after it was announced", outputs, p.Name)
			}
		}
		if !slices.Equal(first, statistics) {
			t.Errorf("%v: statistics changed after the first gradient was announced", outputs)
		}
	}
}

// Gradients that meet are added in an order of the network's, not of Outputs or of a run.
func TestSeveralOutputsHaveTheSameBits(t *testing.T) {
	for name, n := range projected(t) {
		s := n.NewState()
		n.Init(s, 1)
		var first []float32
		for _, outputs := range [][]graph.Output{
			{graph.Logits, graph.Pooled, graph.Projection},
			{graph.Logits, graph.Pooled, graph.Projection},
			{graph.Projection, graph.Logits, graph.Pooled},
			{graph.Pooled, graph.Projection, graph.Logits},
		} {
			x := newSteps(t, n, s, 3, outputs, meanSquare)
			for range 2 {
				x.run(t, noise(3*16*16))
				if first == nil {
					first = slices.Clone(x.gradients)
				}
				if !slices.Equal(x.gradients, first) {
					t.Errorf("%s %v: other bits", name, outputs)
				}
			}
		}
	}
}

// A projection that no term looks at changes nothing of the others.
func TestUnusedProjectionKeepsTheBits(t *testing.T) {
	for name, with := range projected(t) {
		c := with.Config()
		c.Projection = 0
		without := mustNew(t, c)
		a, b := with.NewState(), without.NewState()
		with.Init(a, 7)
		without.Init(b, 7)
		if !slices.Equal(a.Params[:len(b.Params)], b.Params) {
			t.Fatalf("%s: the other weights start differently", name)
		}
		for _, o := range []graph.Output{graph.Logits, graph.Pooled} {
			x, y := newStep(t, with, a, 3, o, meanSquare), newStep(t, without, b, 3, o, meanSquare)
			x.run(t, noise(3*16*16))
			y.run(t, noise(3*16*16))
			if !slices.Equal(x.gradients[:len(b.Params)], y.gradients) || !slices.Equal(x.statistics, y.statistics) {
				t.Errorf("%s, %s: other bits", name, o)
			}
			if largest(x.gradients[len(b.Params):]) != 0 {
				t.Errorf("%s, %s: the projection has a gradient", name, o)
			}
		}
	}
}

func TestOutputNames(t *testing.T) {
	got := fmt.Sprint(graph.Logits, graph.Pooled, graph.Projection, graph.Output(9))
	if want := "logits pooled projection output 9"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	n := mustNew(t, arch.Config{Architecture: "resnet10", Width: 0.125, Size: 16, Channels: 1, Projection: 5})
	for o, want := range map[graph.Output]int{graph.Logits: 0, graph.Pooled: 64, graph.Projection: 5, graph.Output(9): 0} {
		if got := n.Width(o); got != want {
			t.Errorf("%s has width %d, want %d", o, got, want)
		}
	}
}
