package kernel

import "math"

// stripWidth is how many channels a strip has.
const stripWidth = 8

// strip is what kernels need and make of neighbouring channels. Kernels in assembly know this layout.
type strip struct {
	mean, scale, shift [stripWidth]float32 // z = (x - mean) * scale + shift
	slope, offset      [stripWidth]float32 // dx = dz * scale + (x - mean) * slope + offset
	sums, products     [stripWidth]float64
}

// passWidth is how many channels functions handle that have their strips on the stack.
const passWidth = 128

// passStrips are their strips.
type passStrips [passWidth / stripWidth]strip

// callRows is how many rows of c channels a kernel in assembly is given at a time: while it runs nothing can stop it.
func callRows(c int) int { return max(1<<14/c/momentsRows, 1) * momentsRows }

// statistics turns the sums of rows, for the n channels from c0, into mean, invStd and variance, and into the mean, scale
// and shift of strips.
func statistics(strips []strip, rows, c0, n int, gamma, beta []float32, eps float32, mean, invStd, variance []float32) {
	for k := range n {
		s, i := of(strips, k)
		m, v, unbiased := moments(float64(rows), float64(s.mean[i]), s.sums[i], s.products[i])
		mean[c0+k], invStd[c0+k] = float32(m), float32(1/math.Sqrt(v+float64(eps)))
		variance[c0+k] = float32(unbiased)
		s.mean[i], s.scale[i], s.shift[i] = mean[c0+k], normScale(gamma[c0+k], invStd[c0+k]), beta[c0+k]
	}
}

// moments returns the mean and the biased and unbiased variance of n values, from the sums of their differences to a
// pivot and of the squares of these.
func moments(n, pivot, sum, squares float64) (mean, variance, unbiased float64) {
	d := sum / n
	total := max(squares-float64(sum*d), 0)
	return pivot + d, total / n, total / max(n-1, 1)
}

// normScale is the factor of x - mean. Forward and backward compute it alike, so that they agree on the sign of an
// activation's input.
func normScale(gamma, invStd float32) float32 { return gamma * invStd }

// gradients turns the sums of rows, for the n channels from c0, into dgamma and dbeta, and into the slope and offset of
// strips.
func gradients(strips []strip, rows, c0, n int, invStd, dgamma, dbeta []float32) {
	for k := range n {
		s, i := of(strips, k)
		deviation, scale := float64(invStd[c0+k]), float64(s.scale[i])/float64(rows)
		dgamma[c0+k], dbeta[c0+k] = float32(s.products[i]*deviation), float32(s.sums[i])
		s.slope[i] = float32(-scale * s.products[i] * deviation * deviation)
		s.offset[i] = float32(-scale * s.sums[i])
	}
}
