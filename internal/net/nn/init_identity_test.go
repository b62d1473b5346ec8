package nn_test

import (
	"slices"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
)

// Depthwise filters of every size and stride peak at their centre; other weights are those of Init.
func TestInitIdentityFilters(t *testing.T) {
	n := mustNew(t, arch.Config{Architecture: "mobilenet_v3_small", Width: 1, Size: 32, Channels: 3})
	s, usual := n.NewState(), n.NewState()
	n.InitIdentity(s, 1)
	n.Init(usual, 1)
	for _, p := range n.Params() {
		w := s.Params[p.Offset:][:p.Len]
		switch {
		case p.Kind != graph.Weight:
		case p.Shape[1] == 1:
			taps := make([]float32, p.Len/p.Shape[0])
			for i, v := range w {
				taps[i/p.Shape[0]] += v
			}
			if slices.Max(taps) != taps[len(taps)/2] {
				t.Errorf("%s: the taps add up to %.2f", p.Name, taps)
			}
		case !slices.Equal(w, usual.Params[p.Offset:][:p.Len]):
			t.Errorf("%s differs from Init's", p.Name)
		}
	}
}
