package integer

import "math"

// This file has the fixed-point arithmetic of TensorFlow Lite (Jacob et al., "Quantization and Training of Neural Networks for Efficient
// Integer-Arithmetic-Only Inference", 2018). Qn is an int32 with n bits before the point. Each rounding is where the reference kernels have it.

// multiplier is a positive real number: fraction, in Q0, times 2 to the exponent.
type multiplier struct {
	fraction int32
	exponent int
}

func newMultiplier(real float64) multiplier {
	fraction, exponent := math.Frexp(real)
	fixed := int64(math.Round(fraction * (1 << 31)))
	if fixed == 1<<31 {
		fixed, exponent = 1<<30, exponent+1
	}
	if exponent < -31 {
		return multiplier{}
	}
	return multiplier{int32(fixed), exponent}
}

// times rounds twice: the product, and then the shift.
func (m multiplier) times(x int32) int32 {
	if m.exponent >= 0 {
		return multiply(x<<m.exponent, m.fraction)
	}
	return shiftRight(multiply(x, m.fraction), -m.exponent)
}

// fused is a multiplier whose two roundings are one addition and one shift, for the loops that take most of the time.
type fused struct {
	fraction, half int64
	negative       int64 // is added for a negative number, whose ties are rounded down
	shift          int
}

func (m multiplier) fuse() fused {
	f := fused{fraction: int64(m.fraction), shift: max(31-m.exponent, 0)}
	if f.half = 1 << f.shift >> 1; m.exponent < 0 {
		f.half, f.negative = f.half+1<<30, -1<<31
	}
	return f
}

func (f *fused) times(x int64) int32 {
	return int32((x*f.fraction + f.half + x>>63&f.negative) >> (f.shift & 63))
}

// times16 multiplies by the fraction alone, with 16 bits.
func (m multiplier) times16(x int32) int32 {
	return (x*min(shiftRight(m.fraction, 16), math.MaxInt16) + 1<<14) >> 15
}

// multiply takes a Qm and a Qn, and returns a Q(m+n). Ties are rounded up.
func multiply(a, b int32) int32 { return int32((int64(a)*int64(b) + 1<<30) >> 31) }

// shiftRight divides by 2 to the n. Ties are rounded away from 0.
func shiftRight(x int32, n int) int32 {
	return int32((2*int64(x) + 1<<(n&63) + int64(x>>31)) >> ((n + 1) & 63))
}

// shiftLeft multiplies by 2 to the n, and saturates at an integer of some bits.
func shiftLeft(x int32, n, bits int) int32 {
	return int32(min(max(int64(x)<<n, -1<<(bits-1)), 1<<(bits-1)-1))
}

// radius is the largest integer whose product with the multiplier is sure to fit a Qn.
func (m multiplier) radius(n int) int32 { return (1<<n - 1) << (31 - n) >> m.exponent }

// exp takes a Qn that is at most 0, with n up to 5, and returns a Q0. It uses Taylor's series around -1/8, and a factor for each bit from 1/4 up.
func exp(a int32, n int) int32 {
	const centre, third = 1895147668, 715827883 // exp(-1/8) and 1/3
	if a == 0 {
		return math.MaxInt32
	}
	quarter := int32(1) << (29 - n)
	rest := a&(quarter-1) - quarter
	x := rest<<n + 1<<28
	square := multiply(x, x)
	higher := multiply(shiftRight(multiply(square, square), 2)+multiply(square, x), third)
	result := centre + multiply(centre, x+shiftRight(higher+square, 1))
	for bit, factor := range []int32{1672461947, 1302514674, 790015084, 290630308, 39332535, 720401, 242}[:n+2] { // exp(-1/4), exp(-1/2), ...
		if (rest-a)&(quarter<<bit) != 0 {
			result = multiply(result, factor)
		}
	}
	return result
}

// reciprocal is 1 / (1 + a) in Q0, by three steps of Newton's method in Q2.
func reciprocal(a int32) int32 {
	const intercept, slope = 1515870810, -1010580540 // 48/17 and -32/17
	half := a>>1 + 1<<30
	x := intercept + multiply(half, slope)
	for range 3 {
		x += shiftLeft(multiply(x, 1<<29-multiply(half, x)), 2, 32)
	}
	return shiftLeft(x, 1, 32)
}
