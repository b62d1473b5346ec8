package nn_test

import (
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
)

// Every network takes the sizes that a job may have, with one channel and with three.
func TestInputSizes(t *testing.T) {
	for _, architecture := range sweptArchitectures() {
		for _, size := range []int{28, 29, 64, 97, 224, 511, 512} {
			for _, channels := range []int{1, 3} {
				n := mustNew(t, arch.Config{Architecture: architecture, Width: 0.25, Outputs: 4, Size: size, Channels: channels})
				if _, err := train.Bytes(n.Graph(), train.Config{Batch: 2, Outputs: []graph.Output{graph.Logits}}); err != nil {
					t.Errorf("%s of %d x %d x %d: %v", architecture, size, size, channels, err)
				}
				if h, w, c := n.FeatureMap(); h < 1 || h != w || c != n.Features() {
					t.Errorf("%s of %d x %d x %d: the last map is %d x %d x %d", architecture, size, size, channels, h, w, c)
				}
			}
		}
	}
	for _, architecture := range []string{"resnet10", "mobilenet_v2", "mobilenet_v3_small"} {
		for _, channels := range []int{1, 3} {
			n := mustNew(t, arch.Config{Architecture: architecture, Width: 0.125, Outputs: 2, Size: 512, Channels: channels})
			s := n.NewState()
			n.Init(s, 1)
			f := freeze(t, n, s, infer.FreezeConfig{})
			i := inferred(t, f, nn.InferenceConfig{Batch: 1}, imgs(1, 512, channels))
			if l := largest(i.Output(graph.Pooled)); !(l > 0 && l < 1e3) {
				t.Errorf("%s of %d channels: the largest feature is %v", architecture, channels, l)
			}
		}
	}
}
