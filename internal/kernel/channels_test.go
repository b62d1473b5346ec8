package kernel_test

import (
	"math"
	"testing"

	"pupil/internal/kernel"
)

func TestChannelsLikeGo(t *testing.T) {
	each(t, func(t *testing.T) {
		for n := range 140 {
			a, next := newArena(t), normal(uint64(n))
			x, scale, shift, y := input[float32](a, n, next), input[float32](a, n, next), input[float32](a, n, next), output[float32](a, n)
			if n > 0 {
				x[n/2] *= 200
			}
			rescaled, leaked, squashed := make([]float32, n), make([]float32, n), make([]float64, n)
			for i, v := range x {
				rescaled[i], leaked[i], squashed[i] = float32(v*scale[i])+shift[i], v, 1/(1+math.Exp(float64(-v)))
				if v < 0 {
					leaked[i] *= scale[i]
				}
			}
			kernel.Rescale(x, scale, shift, y)
			same(t, "Rescale", y, rescaled)
			kernel.PReLU(x, scale, y)
			same(t, "PReLU", y, leaked)
			kernel.Sigmoid(x, x)
			near(t, "Sigmoid", x, squashed, 1e-7)
		}
	})
}
