package kernel_test

import (
	"math"
	"testing"

	"pupil/internal/kernel"
)

// biased is a norm from Bias with its input, the gradient of its output, and what the definitions give.
type biased struct {
	norm                  kernel.Norm
	x, dy                 []float32
	y, dx, dBias, dSlopes []float64
}

func newBiased(act kernel.Activation, x, dy, bias, slopes []float32) *biased {
	c := len(bias)
	b := &biased{x: x, dy: dy, dBias: make([]float64, c), dSlopes: make([]float64, c)}
	b.norm.Bias(c, bias, slopes, act)
	for i, v := range x {
		z, d, gain, slope := float64(v+bias[i%c]), float64(dy[i]), 1.0, 1.0
		if act == kernel.SiLU {
			gain = 1 / (1 + math.Exp(-z))
			slope = gain * (1 + z*(1-gain))
		} else if z <= 0 {
			gain, slope = float64(slopes[i%c]), float64(slopes[i%c])
		}
		b.y, b.dx = append(b.y, z*gain), append(b.dx, d*slope)
		b.dBias[i%c] += d * slope
		if act == kernel.SiLU { // which has no slopes, so the same sums are the gradient of a norm's scale
			b.dSlopes[i%c] += d * slope * z
		} else {
			b.dSlopes[i%c] += d * min(z, 0)
		}
	}
	return b
}

// Each kind of kernel applies the bias: those over rows, and in front of a depthwise filter that copies its pixel those over bands and planes.
func TestBias(t *testing.T) {
	each(t, func(t *testing.T) {
		for i, c := range []int{3, 3, 8, 8, 29, 29, 32, 32, 40, 40} {
			g, ws := kernel.Conv{N: 2, H: 3, W: 5, C: c, K: c, R: 3, S: 3, Stride: 1, Pad: 1}, new(kernel.Workspace)
			a, next, n := newArena(t), normal(uint64(i)), g.N*g.H*g.W*c
			in, out := func(n int) []float32 { return input[float32](a, n, next) }, func(n int) []float32 { return output[float32](a, n) }
			b := newBiased([]kernel.Activation{kernel.Leaky, kernel.SiLU}[i%2], in(n), in(n), in(c), in(c))
			var sums, unused kernel.NormGradient
			compare := func(name string, y, dx []float32) {
				dBias, dSlopes := out(c), out(c)
				sums.FinishBias(dBias, dSlopes)
				near(t, name+": y", y, b.y, 1e-5)
				near(t, name+": dx", dx, b.dx, 1e-5)
				near(t, name+": dBias", dBias, b.dBias, 1e-5)
				near(t, name+": dSlopes", dSlopes, b.dSlopes, 1e-5)
			}
			y, dx, filters := out(n), out(n), make([]float32, 9*c)
			b.norm.Apply(b.x, y)
			sums.Gather(&b.norm, b.x, b.dy, dx, ws)
			if compare("rows", y, dx); !g.Sandwiches() {
				continue
			}
			for k := range c {
				filters[4*c+k] = 1
			}
			y = out(n)
			kernel.DepthwiseForwardNorm(g, b.x, &b.norm, filters, y, nil, ws)
			near(t, "bands", y, b.y, 1e-5)
			s := kernel.Sandwich{Depthwise: g, Before: &b.norm, After: new(kernel.Norm), X: b.x, Filters: filters, Y: out(n)}
			d := kernel.SandwichGradients{DY: b.dy, DX: out(n), DFilters: out(9 * c), Before: &sums, After: &unused}
			s.After.Bias(c, nil, nil, kernel.Identity)
			s.Forward(ws)
			s.Backward(&d, ws)
			compare("planes", s.Y, d.DX)
		}
	})
}
