package kernel_test

import (
	"testing"

	"pupil/internal/kernel"
)

// bilinear lists the two of n inputs that PyTorch mixes for an output, and their weights.
func bilinear(output, n int) map[int]float64 {
	at := max(0, (float64(output)+0.5)/2-0.5)
	weights, low := map[int]float64{}, int(at)
	weights[low] += 1 - (at - float64(low))
	weights[min(low+1, n-1)] += at - float64(low)
	return weights
}

// TestUpsample: the weights are torch's, Backward is the transpose of Forward, and all implementations give the same bits.
func TestUpsample(t *testing.T) {
	for _, g := range []kernel.Conv{{N: 1, H: 1, W: 1, C: 1}, {N: 2, H: 1, W: 2, C: 8}, {N: 2, H: 3, W: 1, C: 43}, {N: 3, H: 4, W: 7, C: 48}, {N: 1, H: 5, W: 3, C: 131}} {
		var first []float32
		each(t, func(t *testing.T) {
			a, n := newArena(t), g.N*g.H*g.W*g.C
			x, dy := input[float32](a, n, normal(1)), input[float32](a, 4*n, normal(2))
			y, dx := output[float32](a, 4*n), output[float32](a, n)
			if allocations := testing.AllocsPerRun(1, func() { kernel.UpsampleForward(g, x, y); kernel.UpsampleBackward(g, dy, dx) }); allocations > 0 {
				t.Errorf("%+v: %v allocations", g, allocations)
			}
			wantY, wantDX := make([]float64, 4*n), make([]float64, n)
			for i := range y {
				pixel := i / g.C
				for row, down := range bilinear(pixel/(2*g.W)%(2*g.H), g.H) {
					for column, across := range bilinear(pixel%(2*g.W), g.W) {
						at := ((pixel/(4*g.H*g.W)*g.H+row)*g.W+column)*g.C + i%g.C
						wantY[i] += down * across * float64(x[at])
						wantDX[at] += down * across * float64(dy[i])
					}
				}
			}
			near(t, "y", y, wantY, 1e-5)
			near(t, "dx", dx, wantDX, 1e-5)
			both := append(append([]float32{}, y...), dx...)
			if first == nil {
				first = both
			}
			same(t, "the first implementation's", both, first)
		})
	}
}
