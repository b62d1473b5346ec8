package kernel_test

import (
	"fmt"
	"testing"

	"pupil/internal/kernel"
)

// TestBottleneck holds that a block has the bits of its three layers, wherever bands and goroutines cut its images.
func TestBottleneck(t *testing.T) {
	each(t, func(t *testing.T) {
		const c, k = 5, 19 // channels of input and output
		for i, g := range []kernel.Conv{
			{N: 1, H: 22, W: 56, C: 100, R: 3, Stride: 1, Pad: 1},
			{N: 3, H: 17, W: 45, C: 70, R: 3, Stride: 2, Pad: 1},
			{N: 2, H: 20, W: 40, C: 96, R: 3, Stride: 2, PadEnd: 1},
			{N: 1, H: 13, W: 50, C: 120, R: 5, Stride: 1, Pad: 2},
			{N: 2, H: 14, W: 30, C: 120, R: 5, Stride: 2, Pad: 1, PadEnd: 1},
			{N: 1, H: 15, W: 60, C: 64, R: 1, Stride: 2},
			{N: 2, H: 1, W: 1, C: 9, R: 3, Stride: 1, Pad: 1},
		} {
			g.K, g.S = g.C, g.R
			a, next := newArena(t), normal(34, uint64(i))
			draw := func(n int) []float32 { return input[float32](a, n, next) }
			oh, ow := g.Out()
			in, out := g.N*g.H*g.W, g.N*oh*ow
			x := draw(in * c)
			b := kernel.Bottleneck{
				Depthwise: g,
				Expand:    kernel.Pack(c, g.C, draw(c*g.C), g.C),
				Filters:   draw(g.R * g.S * g.C),
				Project:   kernel.Pack(g.C, k, draw(g.C*k), k),
				Expanded:  kernel.Epilogue{Shift: draw(g.C), Act: kernel.ReLU6},
				Filtered:  kernel.Epilogue{Shift: draw(g.C), Act: kernel.HardSwish},
				Projected: kernel.Epilogue{Shift: draw(k)},
			}
			if g.Stride == 1 {
				b.Projected.Residual = draw(out * k)
			}

			var ws kernel.Workspace
			expanded, filtered, want := make([]float32, in*g.C), make([]float32, out*g.C), make([]float32, out*k)
			kernel.GemmPacked(in, x, c, b.Expand, b.Expanded, expanded, g.C, &ws)
			kernel.DepthwiseForwardThen(g, expanded, b.Filters, b.Filtered.Shift, b.Filtered.Act, filtered, &ws)
			kernel.GemmPacked(out, filtered, g.C, b.Project, b.Projected, want, k, &ws)

			for _, helpers := range []int{0, 1, 4} {
				y := output[float32](a, out*k)
				ws.Share(make(chan struct{}, helpers))
				kernel.BottleneckForward(b, x, y, &ws)
				ws.Join()
				same(t, fmt.Sprintf("y of %+v with %d helpers", g, helpers), y, want)
			}
		}
	})
}
