package nn_test

import (
	"fmt"
	"slices"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/internal/tools/testsweep"
)

// TestPlaces holds that a run has the same bits when other goroutines share its work: of networks with every kind of layer.
func TestPlaces(t *testing.T) {
	const batch = 6
	for _, c := range testsweep.Every(3, []arch.Config{
		{Architecture: "mobilenet_v2_cifar", Width: 0.5, Outputs: 10, Size: 32, Channels: 3},
		{Architecture: "mobilenet_v3_small", Width: 1, Outputs: 10, Size: 64, Channels: 3, Projection: 7},
		{Architecture: "resnet18", Width: 0.5, Outputs: 10, Size: 96, Channels: 3},
	}) {
		n := mustNew(t, c)
		s := n.NewState()
		n.Init(s, 4)
		images := imgs(batch, c.Size, c.Channels)
		frozen := freeze(t, n, s, infer.FreezeConfig{})
		logits := slices.Clone(inferred(t, frozen, nn.InferenceConfig{Batch: batch}, images).Output(graph.Logits))
		alone := trainOnce(t, n, s, batch, images, nil)
		for _, others := range []int{1, 2, 5} {
			t.Run(fmt.Sprintf("%s/%d others", c.Architecture, others), func(t *testing.T) {
				places := make(chan struct{}, others)
				got := inferred(t, frozen, nn.InferenceConfig{Batch: batch, Places: places}, images)
				if !slices.Equal(got.Output(graph.Logits), logits) {
					t.Error("the logits of the frozen network have other bits")
				}
				for i, v := range trainOnce(t, n, s, batch, images, places) {
					if !slices.Equal(v, alone[i]) {
						t.Errorf("the %s have other bits", []string{"gradients", "statistics"}[i])
					}
				}
			})
		}
	}
}

// trainOnce returns the gradients and statistics of a batch.
func trainOnce(t *testing.T, n *nn.Network, s *graph.State, batch int, images []float32, places chan struct{}) [2][]float32 {
	t.Helper()
	gradients, statistics := make([]float32, len(s.Params)), make([]float32, len(s.Buffers))
	training, err := train.New(n.Graph(), s, train.Config{
		Batch: batch, Outputs: []graph.Output{graph.Logits}, Loss: meanSquare, Gradients: gradients, Statistics: statistics, Places: places,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer training.Close()
	if err := training.Run(images); err != nil {
		t.Fatal(err)
	}
	return [2][]float32{gradients, statistics}
}
