package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func groupTile() {
	begin("groupTile", "(taps []int, pixels *[8]int, x, w, shift, y []float32)", "groupTileSIMD is groupTileGeneric.")
	var pixels []Register
	x, places := pointer("x"), integer("pixels")
	for i := range 8 {
		p := GP64()
		MOVQ(Mem{Base: places, Disp: 8 * i}, p)
		LEAQ(Mem{Base: x, Index: p, Scale: 4}, p)
		pixels = append(pixels, p)
	}
	w, channel := pointer("w"), GP64()
	XORQ(channel, channel)
	Label("bundle")
	var sums []VecVirtual
	shift := pointer("shift")
	for range pixels {
		sums = append(sums, lane{}.loaded(Mem{Base: shift, Index: channel, Scale: 4}))
	}
	tap, left := pointer("taps"), length("taps")
	Label("tap")
	at := GP64()
	MOVQ(Mem{Base: tap}, at)
	ADDQ(channel, at)
	for c := range lanes {
		weights := lane{}.loaded(Mem{Base: w, Disp: 4 * lanes * c})
		for i, p := range pixels {
			VFMADD231PS(broadcast(Mem{Base: p, Index: at, Scale: 4, Disp: 4 * c}), weights, sums[i])
		}
	}
	ADDQ(U32(4*lanes*lanes), w)
	ADDQ(U32(8), tap)
	DECQ(left)
	JNZ(LabelRef("tap"))
	y, step := pointer("y"), length("shift")
	LEAQ(Mem{Base: y, Index: channel, Scale: 4}, y)
	for _, sum := range sums {
		VMOVUPS(sum, Mem{Base: y})
		LEAQ(Mem{Base: y, Index: step, Scale: 4}, y)
	}
	ADDQ(U32(lanes), channel)
	CMPQ(channel, step)
	JLT(LabelRef("bundle"))
	end()
}
