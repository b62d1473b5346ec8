package backend

import (
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/graph"
)

// Rounder computes a graph.FakeQuantize for whole pixels. It maps each channel's range to 0..6, so that the kernels of ReLU6 clip the values and mask
// their gradients.
type Rounder struct {
	toSix, toWhole, toSteps, back affine
}

// affine has a factor and a shift for each element of a block of pixels.
type affine struct{ factors, shifts []float32 }

func (a *affine) add(factor, shift float32) {
	a.factors, a.shifts = append(a.factors, factor), append(a.shifts, shift)
}

func (a *affine) apply(x, y []float32) { kernel.Rescale(x, a.factors, a.shifts, y) }

// NewRounder takes the rounding of each channel.
func NewRounder(grid []graph.Rounding) *Rounder {
	const (
		block   = 512 // elements, which stay in the first cache from pass to pass
		perUnit = 255.0 / 6
		whole   = 3 << 22 // a float32 of this size has no fraction
	)
	r := new(Rounder)
	for _, c := range slices.Repeat(grid, max(1, block/len(grid))) {
		negative := float32(c.Zero + 128) // steps
		r.toSix.add(1/(perUnit*c.Scale), negative/perUnit)
		r.toWhole.add(perUnit, whole)
		r.toSteps.add(1, -whole-negative)
		r.back.add(c.Scale, 0)
	}
	return r
}

// Forward rounds x into y, which may be x.
func (r *Rounder) Forward(x, y []float32) {
	for in := range slices.Chunk(x, len(r.back.factors)) {
		out := y[:len(in)]
		r.toSix.apply(in, out)
		kernel.ActForward(kernel.ReLU6, out, out)
		r.toWhole.apply(out, out)
		r.toSteps.apply(out, out)
		r.back.apply(out, out)
		y = y[len(in):]
	}
}

// Backward is the straight-through estimator (Bengio et al., 2013): dx is dy where x is inside its range, and 0 where x is clipped. dx must not be dy.
func (r *Rounder) Backward(x, dy, dx []float32) {
	for in := range slices.Chunk(x, len(r.back.factors)) {
		r.toSix.apply(in, dx)
		kernel.ActBackward(kernel.ReLU6, dx[:len(in)], dy, dx)
		dy, dx = dy[len(in):], dx[len(in):]
	}
}
