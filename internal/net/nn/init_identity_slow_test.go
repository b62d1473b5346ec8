//go:build slow

package nn_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
)

// Each residual branch begins silent, and each of its channels gets a gradient that wakes it.
func TestInitIdentityBranches(t *testing.T) {
	for architecture, want := range map[string]int{"mobilenet_v2_cifar": 10, "mobilenet_v3_small": 6, "resnet10_cifar": 4, "resnet20": 7, "plain8": 0} {
		n := mustNew(t, arch.Config{Architecture: architecture, Width: 1, Outputs: 3, Size: 32, Channels: 3})
		s := n.NewState()
		n.InitIdentity(s, 1)
		x := newStep(t, n, s, 4, graph.Logits, meanSquare)
		x.run(t, noise(4*32*32*3))
		silent := 0
		for _, p := range n.Params() {
			if p.Kind != graph.Norm || !strings.HasSuffix(p.Name, ".weight") || s.Params[p.Offset] != 0 {
				continue
			}
			silent++
			if c := slices.Index(x.gradients[p.Offset:][:p.Len], 0); c >= 0 {
				t.Errorf("%s: channel %d of %s gets no gradient", architecture, c, p.Name)
			}
		}
		if silent != want {
			t.Errorf("%s: %d silent branches, want %d", architecture, silent, want)
		}
	}
}
