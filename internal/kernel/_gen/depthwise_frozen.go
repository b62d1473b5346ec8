package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// pixelTile is one copy of depthwiseTile.
type pixelTile struct {
	labels
	pixels, size, stride int
	padding              int // columns before the image that the first pixel's filter covers
}

func depthwiseTile() {
	begin("depthwiseTile", "(tiles, pixels, size, stride, padding, rows, columns, c int, x []float32, x0, xRow int, w, shift, y []float32, act uint8)",
		"depthwiseTile"+set+" computes neighbouring tiles of 4, 5 or 7 pixels of DepthwiseForwardThen, from some rows of a filter. The first tile's input "+
			"begins at x0. Of its columns, the first are padding, and so are those from columns on.")
	for _, t := range pixelTiles() {
		for _, p := range []struct {
			name  string
			value int
		}{{"size", t.size}, {"stride", t.stride}, {"pixels", t.pixels}, {"padding", t.padding}} {
			CMPQ(address(p.name), U32(p.value))
			JNE(LabelRef(t.name("other")))
		}
		Label(t.name("tile"))
		t.emit()
		step := integer("c")
		IMUL3Q(U32(t.pixels), step, step)
		for range t.stride {
			ADDQ(step, address("x0"))
		}
		SHLQ(U8(2), step)
		ADDQ(step, baseOf("y"))
		DECQ(address("tiles"))
		JNZ(LabelRef(t.name("tile")))
		end()
		Label(t.name("other"))
	}
	end()
}

func pixelTiles() (all []pixelTile) {
	add := func(size, stride, pixels, padding int) {
		all = append(all, pixelTile{labels(fmt.Sprintf("size%d_stride%d_pixels%d_padding%d", size, stride, pixels, padding)), pixels, size, stride, padding})
	}
	for _, size := range []int{3, 5} {
		for _, stride := range []int{1, 2} {
			for _, pixels := range []int{7, 4} {
				add(size, stride, pixels, 0)
				add(size, stride, pixels, size/2)
			}
		}
	}
	add(5, 1, 5, 2) // This is a whole row of a MobileNet's last maps, for inputs of 129 to 160 pixels.
	return all
}

// emit computes a tile as runs do: by pieces of 3 x 3 taps at most, which begin with the first tap of each pixel that is not padding.
func (t pixelTile) emit() {
	x, w, shift, y, col := from("x", "x0"), pointer("w"), pointer("shift"), pointer("y"), newSpacing(bytes("c"))
	channels(t.labels, "c", func(l labels, v lane) {
		sums := tile{labels: l, parts: []int{lanes}}
		for range t.pixels {
			sums.sums = append(sums.sums, []VecVirtual{zero()})
		}
		first := GP64() // row of a piece
		XORQ(first, first)
		Label(l.name("pieces"))
		for piece := 0; piece*maxTaps < t.size; piece++ {
			t.piece(labels(l.name(fmt.Sprint("piece", piece))), v, piece, first, x, w, col, sums.sums)
		}
		ADDQ(U32(maxTaps), first)
		CMPQ(first, address("rows"))
		JLT(LabelRef(l.name("pieces")))
		bias := v.loaded(Mem{Base: shift})
		for _, sum := range sums.sums {
			VADDPS(bias, sum[0], sum[0])
		}
		sums.activate()
		output := col.walk(y)
		for i, sum := range sums.sums {
			v.store(sum[0], output(i))
		}
		for _, p := range []Register{x, w, shift, y} {
			ADDQ(U32(4*lanes), p)
		}
	})
}

// piece adds the products of up to three rows from the first on. Each input is loaded once for all pixels that meet it in this piece.
func (t pixelTile) piece(l labels, v lane, piece int, first, x, w Register, col spacing, sums [][]VecVirtual) {
	row, line, filter := GP64(), integer("xRow"), GP64()
	MOVQ(first, row)
	IMULQ(row, line)
	LEAQ(Mem{Base: x, Index: line, Scale: 4}, line)
	IMUL3Q(U32(t.size), row, filter)
	IMULQ(col.one, filter)
	ADDQ(w, filter)
	Label(l.name("row"))
	meets := func(i, s int) bool {
		return s >= 0 && s < t.size && s+i*t.stride >= t.padding && (s-max(t.padding-i*t.stride, 0))/maxTaps == piece
	}
	weights := make([]VecVirtual, t.size)
	for s := range weights {
		if meets(0, s) || meets(1, s) || meets(t.pixels-1, s) {
			weights[s] = v.loaded(Mem{Base: filter})
		}
		ADDQ(col.one, filter)
	}
	input, columns := col.walk(line), (t.pixels-1)*t.stride+t.size
	for j := range columns {
		if j >= columns-t.size/2 {
			CMPQ(address("columns"), U32(j))
			JLE(LabelRef(l.name("next")))
		}
		var value VecVirtual
		for i, sum := range sums {
			if s := j - i*t.stride; meets(i, s) {
				if value == nil {
					value = v.loaded(input(j))
				}
				VFMADD231PS(value, weights[s], sum[0])
			}
		}
	}
	Label(l.name("next"))
	ADDQ(bytes("xRow"), line)
	INCQ(row)
	CMPQ(row, U32(maxTaps))
	JEQ(LabelRef(l.name("end")))
	CMPQ(row, address("rows"))
	JLT(LabelRef(l.name("row")))
	Label(l.name("end"))
}

// loaded is a new register with the values at m.
func (l lane) loaded(m Mem) VecVirtual {
	v := vector()
	l.load(m, v)
	return v
}
