package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

func rescale() {
	begin("rescale", "(x, scale, shift, y []float32)", "rescaleSIMD is rescaleGeneric.")
	flat("values", []string{"x", "scale", "shift", "y"}, "x", func(v lane, at []Mem) {
		x, scale, shift := vector(), vector(), vector()
		v.load(at[0], x)
		v.load(at[1], scale)
		v.load(at[2], shift)
		v.store(result(VADDPS, shift, result(VMULPS, scale, x)), at[3])
	})
	end()
}

func prelu() {
	begin("prelu", "(x, slopes, y []float32)", "preluSIMD is preluGeneric.")
	hold(0)
	defer release()
	flat("values", []string{"x", "slopes", "y"}, "x", func(v lane, at []Mem) {
		above, below, slopes := vector(), vector(), vector()
		v.load(at[0], above)
		v.load(at[0], below)
		v.load(at[1], slopes)
		low(above, 0)
		high(below, 0)
		v.store(result(VADDPS, result(VMULPS, slopes, below), above), at[2])
	})
	end()
}
