package kernel_test

import (
	"fmt"
	"testing"

	"pupil/internal/kernel"
)

// TestGroupsLikeGo compares with the dense convolution whose filters are 0 between the groups.
func TestGroupsLikeGo(t *testing.T) {
	each(t, func(t *testing.T) {
		var ws kernel.Workspace
		for i := range 48 {
			c, inputs := 8+i%3*8, 1<<(i%4)
			g := kernel.Conv{N: 1 + i%2, H: 3 + i%5, W: 3 + i%7, C: c, K: c, R: 1 + i/4%3, S: 3, Stride: 1 + i/12%2, Pad: i / 24, PadEnd: i / 2 % 2}
			a, next := newArena(t), normal(uint64(i))
			oh, ow := g.Out()
			x, w, shift := input[float32](a, g.N*g.H*g.W*c, next), input[float32](a, g.R*g.S*inputs*c, next), input[float32](a, c, next)
			dense, sums := make([]float32, g.R*g.S*c*c), make([]float32, g.N*oh*ow*c)
			for at, v := range w {
				tap, row, k := at/c/inputs, at/c%inputs, at%c
				dense[(tap*c+k/inputs*inputs+row)*c+k] = v
			}
			kernel.ConvForward(g, x, dense, sums, &ws)
			want, y := make([]float64, len(sums)), output[float32](a, len(sums))
			for at, v := range sums {
				want[at] = float64(max(0, v+shift[at%c]))
			}
			kernel.GroupsForward(g, x, kernel.PackGroups(g, inputs, w), shift, kernel.ReLU, y, &ws)
			near(t, fmt.Sprintf("%+v in groups of %d", g, inputs), y, want, 2e-5)
		}
	})
}
