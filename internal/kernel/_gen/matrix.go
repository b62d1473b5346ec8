package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// multiplyMatrix is multiplyRows without tables. A tile of a shallow product has too few multiplications to hide the instructions that read them.
func multiplyMatrix() {
	begin("multiplyMatrix", "(tiles, depth int, x []float32, ldx int, panel, shift, old, y []float32, ldy, cols int, act uint8, ahead []float32)",
		"multiplyMatrix"+set+" is multiplyRows for pairs of tiles of one tap, whose rows are ldx apart in x and ldy in old and y"+fetching("ahead"))
	fetched("ahead")
	eachForm(forms(), func(t *tile) {
		t.place = func(matrix string) func(int) Mem { return newSpacing(bytes("ldy")).walk(pointer(matrix)) }
		t.plain = true
		t.expect()
		t.beginWithShift()
		t.sumMatrix()
		t.finish(true)
		t.advance("x", "ldx")
		t.advance("y", "ldy")
		CMPQ(baseOf("old"), U32(0))
		JEQ(LabelRef(t.name("advanced")))
		t.advance("old", "ldy")
		Label(t.name("advanced"))
	})
}

// spacing is the bytes between evenly spaced rows, with which one pointer addresses four of them.
type spacing struct{ one, three Register }

func newSpacing(one Register) spacing {
	s := spacing{one, GP64()}
	LEAQ(Mem{Base: one, Index: one, Scale: 2}, s.three)
	return s
}

// at is row i of the four from p on.
func (s spacing) at(p Register, i int) Mem {
	return []Mem{{Base: p}, {Base: p, Index: s.one, Scale: 1}, {Base: p, Index: s.one, Scale: 2}, {Base: p, Index: s.three, Scale: 1}}[i]
}

// fourth is a pointer to the fourth row behind p.
func (s spacing) fourth(p Register) GPVirtual {
	next := GP64()
	LEAQ(Mem{Base: p, Index: s.one, Scale: 4}, next)
	return next
}

// walk addresses the rows from p on, which must be asked for in their order.
func (s spacing) walk(p Register) func(row int) Mem {
	first := 0
	return func(row int) Mem {
		for ; row >= first+4; first += 4 {
			p = s.fourth(p)
		}
		return s.at(p, row-first)
	}
}

// advance moves a matrix on by the tile's rows.
func (t *tile) advance(matrix, ld string) {
	size := integer(ld)
	IMUL3Q(U32(4*t.rows()), size, size)
	ADDQ(size, baseOf(matrix))
}

func (t *tile) sumMatrix() {
	left, ldx, panel := []GPVirtual{pointer("x").(GPVirtual)}, newSpacing(bytes("ldx")), pointer("panel")
	for i := range t.rows()/4 - 1 {
		left = append(left, ldx.fourth(left[i]))
	}
	var beside Register
	if t.panels() > 1 {
		beside = integer("depth")
		IMUL3Q(U32(4*columns), beside, beside)
	}
	t.eachStep(integer("depth"), func(n int) {
		for k := range n {
			t.step(func(i int) Mem { return ldx.at(left[i/4], i%4).Offset(4 * k) }, Mem{Base: panel, Disp: 4 * columns * k}, beside)
		}
		advance(left, U32(4*n))
		ADDQ(U32(4*columns*n), panel)
	})
}

// eachStep emits the loop over the depth of a product.
func (t *tile) eachStep(depth Register, steps func(n int)) {
	ahead := pointer("ahead")
	SUBQ(U32(unroll), depth)
	JLT(LabelRef(t.name("rest")))
	Label(t.name("depth"))
	fetch("ahead", ahead, t.lines())
	steps(unroll)
	SUBQ(U32(unroll), depth)
	JGE(LabelRef(t.name("depth")))
	MOVQ(ahead, baseOf("ahead"))
	Label(t.name("rest"))
	ADDQ(U32(unroll), depth)
	JZ(LabelRef(t.name("summed")))
	Label(t.name("single"))
	steps(1)
	DECQ(depth)
	JNZ(LabelRef(t.name("single")))
	Label(t.name("summed"))
}

// multiplyTransposed is multiplyColumns without the table of its columns.
func multiplyTransposed() {
	begin("multiplyTransposed",
		"(tiles, depth int, x []float32, ldx int, starts []int, panel []float32, ld, beside, cols int, old, y, waste []float32, outputs []int, ahead []float32)",
		"multiplyTransposed"+set+" is multiplyColumns for columns that are ldx apart"+fetching("ahead"))
	fetched("ahead")
	eachForm(columnForms(), func(t *tile) {
		t.plain = true
		t.begin(func(int) VecVirtual { return zero() })
		x, starts := pointer("x"), pointer("starts")
		var left []GPVirtual
		for i := range t.tiles {
			left = append(left, bandRow(x, Mem{Base: starts, Disp: 8 * i}))
		}
		ADDQ(U32(8*t.tiles), baseOf("starts"))
		panel, ld, ldx := pointer("panel"), bytes("ld"), bytes("ldx")
		var beside Register
		if t.panels() > 1 {
			beside = bytes("beside")
		}
		t.eachStep(integer("depth"), func(n int) {
			for range n {
				t.step(func(i int) Mem { return Mem{Base: left[i/rows], Disp: 4 * (i % rows)} }, Mem{Base: panel}, beside)
				advance(left, ldx)
				ADDQ(ld, panel)
			}
		})
		t.finish(false)
	})
}
