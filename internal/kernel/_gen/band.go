package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// Bands are laid out by type band of package kernel: as many channels of a pixel as a register has lanes, then those of the next.

// pixelBytes is the size of a pixel's channels in a band.
func pixelBytes() int { return 4 * lanes }

// bandLoop emits a loop that lays pixels, their channels next to each other in the slices of sources, into a band: over
// channels, 16 at a time (which fill a line of the cache), then 8; and in it one over pixels, so that what is written
// is contiguous.
func bandLoop(l labels, sources []string, make func(s Mem) func(at []Mem) VecVirtual) {
	var p []Register
	for _, m := range sources {
		p = append(p, pointer(m))
	}
	y, s := pointer("y"), integer("s")
	stride, size, left := bytes("stride"), bytes("block"), integer("n")
	block := func(l labels, count int) {
		var body []func(at []Mem) VecVirtual
		for i := range count {
			body = append(body, make(Mem{Base: s, Disp: stripSize * i}))
		}
		var from []GPVirtual
		for _, r := range p {
			f := GP64()
			MOVQ(r, f)
			from = append(from, f)
		}
		to, cols := GP64(), integer("cols")
		MOVQ(y, to)
		Label(l.name("pixel"))
		for i, value := range body {
			var at []Mem
			for _, f := range from {
				at = append(at, Mem{Base: f, Disp: 4 * lanes * i})
			}
			dst := Mem{Base: to}
			if i > 0 {
				dst.Index, dst.Scale = size, 1
			}
			VMOVUPS(value(at), dst)
		}
		for _, f := range from {
			ADDQ(stride, f)
		}
		ADDQ(U32(pixelBytes()), to)
		DECQ(cols)
		JNZ(LabelRef(l.name("pixel")))
		for _, r := range p {
			ADDQ(U32(4*lanes*count), r)
		}
		for range count {
			ADDQ(size, y)
		}
		ADDQ(U32(stripSize*lanes/stripLanes*count), s)
	}
	const line = 16
	SUBQ(U32(line), left)
	JLT(LabelRef(l.name("last")))
	Label(l.name("channels"))
	block(labels(l.name("sixteen")), line/lanes)
	SUBQ(U32(line), left)
	JGE(LabelRef(l.name("channels")))
	Label(l.name("last"))
	if lanes == line {
		return
	}
	ADDQ(U32(line), left)
	JZ(LabelRef(l.name("end")))
	block(labels(l.name("eight")), 1)
	Label(l.name("end"))
}

func normBand() {
	begin("normBand", "(cols, n, stride int, x []float32, s *float32, act uint8, y []float32, block int)",
		"normBand"+set+" is normBandGeneric.")
	eachNormActivation(func(l labels, a activation) {
		a.hold()
		bandLoop(l, []string{"x"}, func(s Mem) func(at []Mem) VecVirtual {
			norm := a.norm(s)
			return func(at []Mem) VecVirtual { return norm(lane{}, at[0]) }
		})
		release()
	})
}

func normBackwardBand() {
	begin("normBackwardBand", "(cols, n, stride int, x, dz []float32, s *float32, y []float32, block int)",
		"normBackwardBand"+set+" is normBackwardBandGeneric.")
	bandLoop("band", []string{"x", "dz"}, func(s Mem) func(at []Mem) VecVirtual {
		b := newBackwardApply(s)
		return func(at []Mem) VecVirtual { return b.value(lane{}, at[0], at[1]) }
	})
	end()
}

// taps3 are the weights of a filter of 3 x 3 taps for eight channels.
type taps3 [3][3]VecVirtual

func loadTaps(w Register) (t taps3) {
	for r := range t {
		for s := range t[r] {
			t[r][s] = vector()
			VMOVUPS(Mem{Base: w, Disp: pixelBytes() * (3*r + s)}, t[r][s])
		}
	}
	return t
}

// bandRow is the address of a row of a band that a table lists.
func bandRow(x Register, entry Mem) GPVirtual {
	r := GP64()
	MOVQ(entry, r)
	LEAQ(Mem{Base: x, Index: r, Scale: 4}, r)
	return r
}

// rowPointers reads the offsets of n rows from a table, which moves on.
func rowPointers(x, table Register, n int) []GPVirtual {
	var p []GPVirtual
	for i := range n {
		p = append(p, bandRow(x, Mem{Base: table, Disp: 8 * i}))
	}
	ADDQ(U32(8*n), table)
	return p
}

// eachBand emits loops over blocks of channels and, in each, over rows: first and last are around the rows.
func eachBand(l labels, first, row, last func()) {
	Label(l.name("block"))
	first()
	rows := integer("rows")
	Label(l.name("row"))
	row()
	DECQ(rows)
	JNZ(LabelRef(l.name("row")))
	last()
	DECQ(address("blocks")) // registers are short
	JNZ(LabelRef(l.name("block")))
	end()
}

func advance(p []GPVirtual, by Op) {
	for _, r := range p {
		ADDQ(by, r)
	}
}

func depthwiseBandSpread() {
	begin("depthwiseBandSpread",
		"(blocks, rows, cols int, x []float32, table []int, block int, w, y []float32, yRow, yCol int, "+
			"ahead, beside []float32)",
		"depthwiseBandSpread"+set+" is depthwiseBandSpreadGeneric"+fetching("ahead and beside"))
	fetched("ahead", "beside")
	x, w, y := pointer("x"), pointer("w"), pointer("y")
	yCol := bytes("yCol")
	var t taps3
	table, line := GP64(), GP64()
	eachBand("band", func() {
		t = loadTaps(w)
		Load(Param("table").Base(), table)
		MOVQ(y, line)
	}, func() {
		second := GP64()
		MOVQ(Mem{Base: table, Disp: 8}, second)
		p := rowPointers(x, table, 2)
		to, cols := GP64(), integer("cols")
		MOVQ(line, to)
		TESTQ(second, second)
		JGE(LabelRef("two_begin"))
		for _, v := range []struct {
			labels
			rows []int // the filter's, for the one or two rows of x
		}{{"one", []int{1}}, {"two", []int{2, 0}}} {
			Label(v.name("begin"))
			SUBQ(U32(2), cols)
			JLT(LabelRef(v.name("rest")))
			Label(v.name("pair"))
			fetchNext("ahead", 1)
			fetchNext("beside", 1)
			even, odd := zero(), zero()
			for i, r := range v.rows {
				a, b := vector(), vector()
				VMOVUPS(Mem{Base: p[i]}, a)
				VMOVUPS(Mem{Base: p[i], Disp: pixelBytes()}, b)
				VFMADD231PS(a, t[r][1], even)
				VFMADD231PS(a, t[r][2], odd)
				VFMADD231PS(b, t[r][0], odd)
			}
			VMOVUPS(even, Mem{Base: to})
			VMOVUPS(odd, Mem{Base: to, Index: yCol, Scale: 1})
			advance(p, U32(pixelBytes()))
			LEAQ(Mem{Base: to, Index: yCol, Scale: 2}, to)
			SUBQ(U32(2), cols)
			JGE(LabelRef(v.name("pair")))
			Label(v.name("rest"))
			ADDQ(U32(2), cols)
			JZ(LabelRef("next"))
			even = zero()
			for i, r := range v.rows {
				VFMADD231PS(Mem{Base: p[i]}, t[r][1], even)
			}
			VMOVUPS(even, Mem{Base: to})
			if v.labels == "one" {
				JMP(LabelRef("next"))
			}
		}
		Label("next")
		yRow := bytes("yRow")
		ADDQ(yRow, line)
	}, func() {
		size := bytes("block")
		ADDQ(size, x)
		ADDQ(U32(9*pixelBytes()), w)
		ADDQ(U32(4*lanes), y)
	})
}

func touch() {
	begin("touch", "(x []float32)", "touchSIMD is touchGeneric.")
	p, left := pointer("x"), length("x")
	Label("line")
	SUBQ(U32(16), left)
	JLT(LabelRef("end"))
	v := GP64()
	MOVQ(Mem{Base: p}, v)
	ADDQ(U32(64), p)
	JMP(LabelRef("line"))
	Label("end")
	RET()
}
