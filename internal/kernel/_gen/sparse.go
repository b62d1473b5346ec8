package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func sparseRow() {
	begin("sparseRow", "(row *int32, elements int, x []float32, ld int, y []float32)", "sparseRow"+set+" is sparseRowGeneric.")
	x, y, ld, left := pointer("x"), pointer("y"), bytes("ld"), length("y")
	step := func(name string, l lane, sums []VecVirtual) {
		for i := range sums {
			sums[i] = zero()
		}
		element, elements, from := integer("row"), integer("elements"), GP64()
		Label(name + "_element")
		MOVLQSX(Mem{Base: element}, from)
		IMULQ(ld, from)
		ADDQ(x, from)
		value := broadcast(Mem{Base: element, Disp: 4})
		for i, sum := range sums {
			l.fma(Mem{Base: from, Disp: 4 * lanes * i}, value, sum)
		}
		ADDQ(U32(8), element)
		DECQ(elements)
		JNZ(LabelRef(name + "_element"))
		for i, sum := range sums {
			l.store(sum, Mem{Base: y, Disp: 4 * lanes * i})
		}
	}
	for _, n := range []int{8, 1} {
		name := fmt.Sprint("by", n)
		Label(name)
		CMPQ(left, U32(lanes*n))
		JLT(LabelRef(name + "_end"))
		step(name, lane{}, make([]VecVirtual, n))
		ADDQ(U32(4*lanes*n), x)
		ADDQ(U32(4*lanes*n), y)
		SUBQ(U32(lanes*n), left)
		JMP(LabelRef(name))
		Label(name + "_end")
	}
	TESTQ(left, left)
	JZ(LabelRef("end"))
	step("few", few(left), make([]VecVirtual, 1))
	Label("end")
	end()
}
