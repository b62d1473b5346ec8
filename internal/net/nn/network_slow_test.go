//go:build slow

package nn_test

import (
	"slices"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
)

func TestEveryArchitectureTrains(t *testing.T) {
	for _, name := range nn.Architectures() {
		n := mustNew(t, arch.Config{Architecture: name, Width: 0.125, Outputs: 3, Size: 28, Channels: 1})
		s := n.NewState()
		n.Init(s, 1)
		x := newStep(t, n, s, 2, graph.Logits, meanSquare)
		x.run(t, noise(2*28*28))
		if i := slices.IndexFunc(x.gradients, func(g float32) bool { return g-g != 0 }); i >= 0 {
			t.Errorf("%s: gradient %d is %v", name, i, x.gradients[i])
		}
		if s := x.training; s.Bytes() <= 0 {
			t.Errorf("%s: %d bytes of activations", name, s.Bytes())
		}
	}
}
