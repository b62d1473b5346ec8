package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// wholeWinograd is what wholeWinograd of the package says: inputs have 16 bits, products 32.
var wholeWinograd = winogradForm{name: "Int16", in: 6, points: 6, input: wholeInputTransform, output: wholeOutputTransform, whole: true}

// wholeInputTransform is inputTransform, with shifts for its factors.
func wholeInputTransform(_ inputFactors, d []VecVirtual) []VecVirtual {
	plus := func(a, b VecVirtual) VecVirtual { return result(VPADDW, b, a) }
	minus := func(a, b VecVirtual) VecVirtual { return result(VPSUBW, b, a) }
	four := func(a VecVirtual) VecVirtual { return result(VPSLLW, U8(2), a) }
	a, b := minus(d[4], four(d[2])), minus(d[3], four(d[1]))
	c, e := minus(d[4], d[2]), minus(d[3], d[1])
	first, last, twice := plus(four(minus(d[0], d[2])), c), minus(minus(d[5], d[3]), four(e)), plus(e, e)
	return []VecVirtual{first, plus(a, b), minus(a, b), plus(c, twice), minus(c, twice), last}
}

// wholeOutputTransform is outputTransform with four times the last value.
func wholeOutputTransform(_ outputFactors, m []VecVirtual) [winogradOut]VecVirtual {
	four := func(a VecVirtual) VecVirtual { return result(VPSLLD, U8(2), a) }
	near, nearer := plus(m[1], m[2]), minus(m[1], m[2])
	far, farther := plus(m[3], m[4]), minus(m[3], m[4])
	twice := plus(farther, farther)
	return [winogradOut]VecVirtual{plus(plus(m[0], near), far), plus(nearer, twice), plus(near, four(far)), plus(nearer, four(plus(twice, m[5])))}
}

// scaleOutputs turns 576 times the sums into values.
func scaleOutputs(l lane, out [winogradOut]VecVirtual) {
	const ninth = 0x38e38e39 // times 9 it is 1, modulo 2^32
	scale := vector()
	l.load(Mem{Base: pointer("scales")}, scale)
	VMULPS(broadcast(address("factor")), scale, scale)
	for _, o := range out {
		VPMULLD(table(ninth), o, o)
		VPSRAD(U8(6), o, o)
		VCVTDQ2PS(o, o)
		VMULPS(scale, o, o)
	}
}
