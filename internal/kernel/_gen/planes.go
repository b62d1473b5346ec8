package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The types extent and planes of package kernel.
const (
	extentType = "struct{ lanes, blocks, rows, cols int }"
	planesType = "struct{ values []float32; block, row, col int }"
)

// planeLoop is a loop over blocks of channels, and in each over all pixels. What belongs to a channel stays in registers meanwhile.
type planeLoop struct {
	labels
	operands   []string // of the type planes
	perChannel []string // slices that move on with each block
	sums       []string // those of them that receive a sum over the pixels

	// block loads what a block needs, and returns the code for a pixel.
	block func(strip Mem) func(at []Mem, sums []VecVirtual)
}

func field(parameter, name string) Mem { return resolved(Param(parameter).Field(name)) }

// gaps turns the steps of planes into the bytes that remain to go after a row, and after a block.
func gaps(operands ...string) {
	for _, name := range operands {
		for _, level := range [][3]string{{"block", "row", "rows"}, {"row", "col", "cols"}} {
			gone := Load(Param(name).Field(level[1]), GP64())
			IMULQ(field("e", level[2]), gone)
			SUBQ(gone, field(name, level[0]))
			SHLQ(U8(2), field(name, level[0]))
		}
		SHLQ(U8(2), field(name, "col"))
	}
}

func (l planeLoop) emit() {
	var at []Mem
	var steps []Register
	for _, name := range l.operands {
		at = append(at, Mem{Base: Load(Param(name).Field("values").Base(), GP64())})
		steps = append(steps, Load(Param(name).Field("col"), GP64()))
	}
	skip := func(gap string) {
		for i, name := range l.operands {
			ADDQ(field(name, gap), at[i].Base)
		}
	}
	zeros := func() (sums []VecVirtual) {
		for range l.sums {
			sums = append(sums, zero())
		}
		return sums
	}
	strip := integer("s")
	Label(l.name("block"))
	pixel, totals, rows := l.block(Mem{Base: strip}), zeros(), Load(Param("e").Field("rows"), GP64())
	Label(l.name("row"))
	sums, cols := zeros(), Load(Param("e").Field("cols"), GP64())
	Label(l.name("pixel"))
	for _, m := range at[:2] { // the hardware does not foresee the next blocks of a tensor
		PREFETCHT1(m.Offset(128))
	}
	pixel(at, sums)
	for i, step := range steps {
		ADDQ(step, at[i].Base)
	}
	DECQ(cols)
	JNZ(LabelRef(l.name("pixel")))
	for i, sum := range sums {
		VADDPS(sum, totals[i], totals[i])
	}
	skip("row")
	DECQ(rows)
	JNZ(LabelRef(l.name("row")))
	for i, name := range l.sums {
		VMOVUPS(totals[i], Mem{Base: pointer(name)})
	}
	for _, name := range append(l.perChannel, l.sums...) {
		ADDQ(U32(4*lanes), baseOf(name))
	}
	ADDQ(U32(stripSize*lanes/stripLanes), strip)
	skip("block")
	DECQ(field("e", "blocks"))
	JNZ(LabelRef(l.name("block")))
}

// planeFunction emits a function of planes with a copy of its loop for each activation.
func planeFunction(name, parameters string, loop planeLoop, block func(a activation, strip Mem) func(at []Mem, sums []VecVirtual)) {
	begin(name, "(e "+extentType+", s *float32, act uint8, "+parameters+")", name+set+" is "+name+"Generic.")
	gaps(loop.operands...)
	eachNormActivation(func(l labels, a activation) {
		loop.labels, loop.block = l, func(strip Mem) func([]Mem, []VecVirtual) { return block(a, strip) }
		a.hold()
		if set == avx512 && a.kind == hardSwish {
			hold(-3, 1.0/3, 0.5, 1)
		}
		loop.emit()
		release()
	})
}

func normPlanes() {
	loop := planeLoop{operands: []string{"x", "y"}, sums: []string{"sums"}}
	planeFunction("normPlanes", "x, y "+planesType+", sums []float32", loop, func(a activation, s Mem) func([]Mem, []VecVirtual) {
		norm := a.norm(s)
		return func(at []Mem, sums []VecVirtual) {
			y := norm(lane{}, at[0])
			VMOVUPS(y, at[1])
			VADDPS(y, sums[0], sums[0])
		}
	})
}

func dotPlanes() {
	loop := planeLoop{operands: []string{"x", "y"}, sums: []string{"sums"}}
	planeFunction("dotPlanes", "x, y "+planesType+", sums []float32", loop, func(a activation, s Mem) func([]Mem, []VecVirtual) {
		norm := a.norm(s)
		return func(at []Mem, sums []VecVirtual) {
			x := norm(lane{}, at[0])
			VFMADD231PS(at[1], x, sums[0])
		}
	})
}

func normBackwardPlanes() {
	loop := planeLoop{operands: []string{"x", "dy", "dx"}, perChannel: []string{"factor", "addend"}, sums: []string{"sums", "products"}}
	parameters := "x, dy, dx " + planesType + ", factor, addend, sums, products []float32"
	planeFunction("normBackwardPlanes", parameters, loop, func(a activation, s Mem) func([]Mem, []VecVirtual) {
		if a.biased() {
			return a.biasBackwardPixel(s)
		}
		mean, scale, shift, slope := load(s, stripMean), load(s, stripScale), load(s, stripShift), load(s, stripSlope)
		factor, addend := result(VMOVUPS, Mem{Base: pointer("factor")}), result(VMOVUPS, Mem{Base: pointer("addend")})
		return func(at []Mem, sums []VecVirtual) {
			centred, z, dz := lane{}.minus(at[0], mean), result(VMOVAPS, shift), result(VMOVUPS, at[1])
			VFMADD231PS(scale, centred, z)
			VFMADD213PS(addend, factor, dz)
			a.backward(z, dz)
			VADDPS(dz, sums[0], sums[0])
			VFMADD231PS(dz, centred, sums[1])
			VMOVUPS(result(VMULPS, slope, dz), at[2])
		}
	})
}

// biasBackwardPixel is the block of normBackwardPlanes for an activation that follows a bias.
func (a activation) biasBackwardPixel(s Mem) func([]Mem, []VecVirtual) {
	backward, slope := a.biasBackward(s), sparing(s, stripSlope)
	factor, addend := result(VMOVUPS, Mem{Base: pointer("factor")}), result(VMOVUPS, Mem{Base: pointer("addend")})
	return func(at []Mem, sums []VecVirtual) {
		dy := result(VMOVUPS, at[1])
		VFMADD213PS(addend, factor, dy)
		dz, left, right := backward(lane{}, at[0], dy)
		VADDPS(dz, sums[0], sums[0])
		VFMADD231PS(left, right, sums[1])
		VMOVUPS(result(VMULPS, slope(), dz), at[2])
	}
}
