package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// A filter of 5 x 5 does not fit into the registers of AVX2, so these kernels hold one of its rows at a time.
const size5 = 5

// bandRow is the address of a row of a band that a table lists.
func bandRow(x Register, entry Mem) GPVirtual {
	r := GP64()
	MOVQ(entry, r)
	LEAQ(Mem{Base: x, Index: r, Scale: 4}, r)
	return r
}

func depthwiseBand5() {
	begin("depthwiseBand5",
		"(blocks, rows, cols int, x []float32, table []int, block int, w, y []float32, yRow, yCol int, ahead, beside []float32)",
		"depthwiseBand5"+set+" is depthwiseBandGeneric for a filter of 5 x 5 and a step of 1"+fetching("ahead and beside"))
	fetched("ahead", "beside")
	x, w, y, yCol := pointer("x"), pointer("w"), pointer("y"), bytes("yCol")
	table, line := GP64(), GP64()
	eachBand(func() {
		Load(Param("table").Base(), table)
		MOVQ(y, line)
	}, func() {
		pixel, to, cols := GP64(), GP64(), integer("cols")
		MOVQ(x, pixel)
		MOVQ(line, to)
		for _, n := range []int{7, 5, 3, 1} { // the usual widths are multiples of 7, or 10 = 7 + 3
			l := labels(fmt.Sprint("by", n))
			Label(l.name("begin"))
			CMPQ(cols, U32(n))
			JLT(LabelRef(l.name("end")))
			for _, sum := range convolve5(n, pixel, table, w) {
				VMOVUPS(sum, Mem{Base: to})
				ADDQ(yCol, to)
			}
			ADDQ(U32(n*pixelBytes()), pixel)
			SUBQ(U32(n), cols)
			JMP(LabelRef(l.name("begin")))
			Label(l.name("end"))
		}
		ADDQ(U32(8*size5), table)
		ADDQ(bytes("yRow"), line)
	}, func() {
		ADDQ(bytes("block"), x)
		ADDQ(U32(size5*size5*pixelBytes()), w)
		ADDQ(U32(4*lanes), y)
	})
}

// convolve5 computes n neighbouring outputs, the first of which reads from pixel on in the rows of a table.
func convolve5(n int, pixel, table, w Register) []VecVirtual {
	fetchNext("ahead", n)
	fetchNext("beside", n)
	sums := make([]VecVirtual, n)
	for i := range sums {
		sums[i] = zero()
	}
	for r := range size5 {
		var taps [size5]VecVirtual
		for s := range taps {
			taps[s] = vector()
			VMOVUPS(Mem{Base: w, Disp: pixelBytes() * (size5*r + s)}, taps[s])
		}
		slide(bandRow(pixel, Mem{Base: table, Disp: 8 * r}), n, size5, func(v VecVirtual, i, s int) { VFMADD231PS(v, taps[s], sums[i]) })
	}
	return sums
}

func depthwiseBandSums5() {
	begin("depthwiseBandSums5",
		"(blocks, rows, cols int, x []float32, table []int, block int, dy []float32, dyTable []int, dyBlock int, sums, ahead []float32)",
		"depthwiseBandSums5"+set+" is depthwiseBandSumsGeneric for a filter of 5 x 5 and a step of 1, but sums the even and the odd columns "+
			"first and adds both to sums"+fetching("ahead"))
	fetched("ahead")
	x, dy, dw := pointer("x"), pointer("dy"), pointer("sums")
	Label("block")
	for r := range size5 {
		l := labels(fmt.Sprint("taps", r))
		var sums [2][size5]VecVirtual // two, so that a product need not wait for the one before it
		for s := range size5 {
			sums[0][s], sums[1][s] = zero(), zero()
		}
		table, dyTable, rows := pointer("table"), pointer("dyTable"), integer("rows")
		Label(l.name("row"))
		p, q, cols := bandRow(x, Mem{Base: table, Disp: 8 * r}), bandRow(dy, Mem{Base: dyTable}), integer("cols")
		fetchNext("ahead", 3)
		add := func(n int) {
			d := make([]VecVirtual, n)
			for i := range d {
				d[i] = vector()
				VMOVUPS(Mem{Base: q, Disp: pixelBytes() * i}, d[i])
			}
			slide(p, n, size5, func(v VecVirtual, i, s int) { VFMADD231PS(v, d[i], sums[i][s]) })
		}
		SUBQ(U32(2), cols)
		JLT(LabelRef(l.name("rest")))
		Label(l.name("pair"))
		add(2)
		advance([]GPVirtual{p, q}, U32(2*pixelBytes()))
		SUBQ(U32(2), cols)
		JGE(LabelRef(l.name("pair")))
		Label(l.name("rest"))
		ADDQ(U32(2), cols)
		JZ(LabelRef(l.name("next")))
		add(1)
		Label(l.name("next"))
		ADDQ(U32(8*size5), table)
		ADDQ(U32(8), dyTable)
		DECQ(rows)
		JNZ(LabelRef(l.name("row")))
		for s, sum := range sums[0] {
			m := Mem{Base: dw, Disp: pixelBytes() * (size5*r + s)}
			VADDPS(sums[1][s], sum, sum)
			VADDPS(m, sum, sum)
			VMOVUPS(sum, m)
		}
	}
	ADDQ(bytes("block"), x)
	ADDQ(bytes("dyBlock"), dy)
	ADDQ(U32(size5*size5*pixelBytes()), dw)
	DECQ(address("blocks"))
	JNZ(LabelRef("block"))
	end()
}
