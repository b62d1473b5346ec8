package kernel_test

import (
	"math"
	"testing"

	"pupil/internal/kernel"
)

// TestAdaptivePool: the cells are torch's, and Backward is the transpose of Forward.
func TestAdaptivePool(t *testing.T) {
	for _, c := range []struct {
		in    int
		cells [][]int // the pixels of each, along a side
	}{
		{3, [][]int{{0}, {1}, {2}}},
		{8, [][]int{{0, 1}, {2, 3}, {4, 5}, {6, 7}}},
		{7, [][]int{{0, 1}, {1, 2, 3}, {3, 4, 5}, {5, 6}}},
		{2, [][]int{{0}, {0, 1}, {1}}},
		{1, [][]int{{0}, {0}}},
	} {
		const images, channels = 2, 11
		a, out := newArena(t), len(c.cells)
		p := kernel.AdaptivePool{In: c.in, Out: out, C: channels}
		x, dy := input[float32](a, images*c.in*c.in*channels, normal(1)), input[float32](a, images*out*out*channels, normal(2))
		y, dx := output[float32](a, len(dy)), output[float32](a, len(x))
		p.Forward(images, x, y)
		p.Backward(images, dy, dx)
		spread := make([]float64, len(x))
		for i, got := range y {
			cell := i / channels
			rows, cols, mean := c.cells[cell/out%out], c.cells[cell%out], 0.0
			for _, row := range rows {
				for _, col := range cols {
					at := ((cell/(out*out)*c.in+row)*c.in+col)*channels + i%channels
					mean += float64(x[at]) / float64(len(rows)*len(cols))
					spread[at] += float64(dy[i]) / float64(len(rows)*len(cols))
				}
			}
			if !(math.Abs(float64(got)-mean) < 1e-6) {
				t.Fatalf("%+v: value %d is %v, want %v", p, i, got, mean)
			}
		}
		for i, want := range spread {
			if !(math.Abs(float64(dx[i])-want) < 1e-6) {
				t.Fatalf("%+v: gradient %d is %v, want %v", p, i, dx[i], want)
			}
		}
	}
}
