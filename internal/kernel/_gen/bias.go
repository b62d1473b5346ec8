package main

import (
	"math"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The activation leaky follows only a bias, and silu any norm; see Norm.Bias in package kernel.

func (a activation) biased() bool { return a.kind >= leaky }

// norm loads what a strip's channels need, and returns the code that applies the norm and its activation to values in memory.
func (a activation) norm(s Mem) func(v lane, x Mem) VecVirtual {
	mean := load(s, stripMean)
	switch a.kind {
	case leaky:
		slopes := load(s, stripShift)
		return func(v lane, x Mem) VecVirtual {
			z := v.minus(x, mean)
			return leak(z, z, slopes)
		}
	case silu:
		scale, shift := sparing(s, stripScale), sparing(s, stripShift)
		return func(v lane, x Mem) VecVirtual {
			z := v.normalised(x, mean, scale(), shift())
			return result(VMULPS, z, sigmoid(z))
		}
	}
	scale, shift := load(s, stripScale), load(s, stripShift)
	return func(v lane, x Mem) VecVirtual {
		z := v.normalised(x, mean, scale, shift)
		a.forward(z)
		return z
	}
}

// sparing is load for code that is short of registers: only AVX-512 keeps the values between their uses.
func sparing(s Mem, offset int) func() VecVirtual {
	if set != avx512 {
		return func() VecVirtual { return load(s, offset) }
	}
	kept := load(s, offset)
	return func() VecVirtual { return kept }
}

// biasBackward is norm for the backward pass. Its code gives dy * act'(z), and the two factors of a strip's products.
func (a activation) biasBackward(s Mem) func(v lane, x Mem, dy VecVirtual) (dz, left, right VecVirtual) {
	mean := load(s, stripMean)
	if a.kind == leaky {
		slopes := load(s, stripShift)
		return func(v lane, x Mem, dy VecVirtual) (_, _, _ VecVirtual) {
			z := v.minus(x, mean)
			dz := leak(z, dy, slopes)
			high(z, 0)
			return dz, dy, z
		}
	}
	scale, shift := sparing(s, stripScale), sparing(s, stripShift)
	return func(v lane, x Mem, dy VecVirtual) (_, _, _ VecVirtual) {
		z := v.normalised(x, mean, scale(), shift())
		gate := sigmoid(z)
		slope := result(VSUBPS, gate, constant(1))
		VFMADD213PS(constant(1), z, slope)
		dz := result(VMULPS, dy, result(VMULPS, gate, slope))
		return dz, dz, v.minus(x, mean)
	}
}

// leak returns v where z > 0, and else v * slopes.
func leak(z, v, slopes VecVirtual) VecVirtual {
	y := result(VMULPS, slopes, v)
	if set == avx512 {
		VMOVAPS(v, lanesOf(z, greaterThan, 0), y)
	} else {
		VBLENDVPS(compare(z, greaterThan, 0), v, y, y)
	}
	return y
}

// sigmoid returns 1 / (1 + e^-z). It is never below 2^-40, so that its products with gradients are not subnormal.
func sigmoid(z VecVirtual) VecVirtual {
	t := result(VMULPS, constant(-math.Log2E), z)
	low(t, -40)
	high(t, 40)
	power := result(VADDPS, constant(exponentRounder), t)
	VSUBPS(result(VSUBPS, constant(exponentRounder), power), t, t)
	VPSLLD(U8(23), power, power)
	last := len(fractionSeries) - 1
	series := constant(fractionSeries[last])
	for i := last - 1; i >= 0; i-- {
		VFMADD213PS(constant(fractionSeries[i]), t, series)
	}
	VFMADD213PS(constant(1), series, power)
	return result(VDIVPS, power, constant(1))
}

// A sum with exponentRounder has the biased exponent in its last bits.
const exponentRounder = 3<<22 + 127

// fractionSeries is the polynomial for 2^t with t from -1/2 to 1/2, lowest power first.
var fractionSeries = []float32{1, 0.693146978, 0.24022242, 0.0555073376, 0.00967151798, 0.00132647423}
