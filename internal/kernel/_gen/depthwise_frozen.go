package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func depthwiseTile() {
	begin("depthwiseTile", "(pixels, stride, rows, c int, x []float32, x0, xRow int, padLeft, padRight bool, w, shift, y []float32, act uint8)",
		"depthwiseTile"+set+" computes 4 or 7 neighbouring pixels of DepthwiseForwardThen, from some rows of a filter of three columns. The first "+
			"input pixel lies at x0; that column and the last one are not read where they are padding.")
	for _, pixels := range []int{7, 4} {
		for _, stride := range []int{1, 2} {
			l := labels(fmt.Sprintf("pixels%d_stride%d", pixels, stride))
			CMPQ(address("pixels"), U32(pixels))
			JNE(LabelRef(l.name("other")))
			CMPQ(address("stride"), U32(stride))
			JNE(LabelRef(l.name("other")))
			depthwisePixels(l, pixels, stride)
			Label(l.name("other"))
		}
	}
	end()
}

func depthwisePixels(l labels, pixels, stride int) {
	x, w, shift, y, col, row := from("x", "x0"), pointer("w"), pointer("shift"), pointer("y"), bytes("c"), bytes("xRow")
	channels(l, "c", func(l labels, v lane) {
		t := tile{labels: l, parts: []int{lanes}}
		for range pixels {
			t.sums = append(t.sums, []VecVirtual{zero()})
		}
		line, filter, rows, at := GP64(), GP64(), integer("rows"), GP64()
		load := func(p Register) VecVirtual {
			value := vector()
			v.load(Mem{Base: p}, value)
			return value
		}
		MOVQ(x, line)
		MOVQ(w, filter)
		Label(l.name("row"))
		var weights [maxTaps]VecVirtual
		for s := range weights {
			weights[s] = load(filter)
			ADDQ(col, filter)
		}
		MOVQ(line, at)
		last := (pixels-1)*stride + maxTaps - 1
		for j := range last + 1 {
			skipped := l.name(fmt.Sprint("column", j))
			if padding, ok := map[int]string{0: "padLeft", last: "padRight"}[j]; ok {
				CMPB(address(padding), U8(0))
				JNE(LabelRef(skipped))
			}
			value := load(at)
			for i, sum := range t.sums {
				if s := j - i*stride; s >= 0 && s < maxTaps {
					VFMADD231PS(value, weights[s], sum[0])
				}
			}
			Label(skipped)
			ADDQ(col, at)
		}
		ADDQ(row, line)
		DECQ(rows)
		JNZ(LabelRef(l.name("row")))
		bias := load(shift)
		for _, sum := range t.sums {
			VADDPS(bias, sum[0], sum[0])
		}
		t.activate()
		MOVQ(y, at)
		for _, sum := range t.sums {
			v.store(sum[0], Mem{Base: at})
			ADDQ(col, at)
		}
		for _, p := range []Register{x, w, shift, y} {
			ADDQ(U32(4*lanes), p)
		}
	})
}
