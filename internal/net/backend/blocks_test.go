package backend_test

import (
	"slices"
	"testing"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
)

func TestBlocks(t *testing.T) {
	x := []float32{1, 2, 3, 4, 5, 6, 7, 8}
	for name, c := range map[string]struct {
		move func(g kernel.Conv, x, y []float32)
		g    kernel.Conv
		want []float32
	}{
		"repeat":         {backend.Repeat, kernel.Conv{N: 2, H: 1, W: 2, C: 1}, []float32{1, 1, 2, 2, 1, 1, 2, 2, 3, 3, 4, 4, 3, 3, 4, 4}},
		"its gradient":   {backend.RepeatGradient, kernel.Conv{N: 1, H: 1, W: 2, C: 1}, []float32{14, 22}},
		"of two images":  {backend.RepeatGradient, kernel.Conv{N: 2, H: 1, W: 1, C: 1}, []float32{10, 26}},
		"space to depth": {backend.SpaceToDepth, kernel.Conv{N: 1, H: 2, W: 4, C: 1, Stride: 2}, []float32{1, 2, 5, 6, 3, 4, 7, 8}},
		"and back":       {backend.DepthToSpace, kernel.Conv{N: 1, H: 2, W: 4, C: 1, Stride: 2}, []float32{1, 2, 5, 6, 3, 4, 7, 8}},
	} {
		got := make([]float32, len(c.want))
		if c.move(c.g, x, got); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
