package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// rowPanels give eight registers of sums: with fewer, each multiplication would wait for the one before it.
const rowPanels = 4

func multiplyRow() {
	begin("multiplyRow", "(x, panels, shift, old, y []float32, act uint8)",
		"multiplyRow"+set+" is multiplyRows of one row x, which is not empty, and four whole panels.")
	t := tile{labels: "row", parts: []int{lanes}}
	shift := pointer("shift")
	for i := range rowPanels * columns / lanes {
		t.sums = append(t.sums, []VecVirtual{result(VMOVUPS, Mem{Base: shift, Disp: 4 * lanes * i})})
	}
	x, depth, beside := pointer("x"), length("x"), GP64()
	IMUL3Q(U32(4*columns), depth, beside)
	panels := []Register{pointer("panels")}
	for i := range rowPanels - 1 {
		panels = append(panels, GP64())
		LEAQ(Mem{Base: panels[i], Index: beside, Scale: 1}, panels[i+1])
	}

	Label("depth")
	value := broadcast(Mem{Base: x})
	for i, sum := range t.sums {
		VFMADD231PS(Mem{Base: panels[i*lanes/columns], Disp: 4 * (i * lanes % columns)}, value, sum[0])
	}
	for _, p := range panels {
		ADDQ(U32(4*columns), p)
	}
	ADDQ(U32(4), x)
	DECQ(depth)
	JNZ(LabelRef("depth"))

	old := pointer("old")
	TESTQ(old, old)
	JZ(LabelRef("added"))
	for i, sum := range t.sums {
		VADDPS(Mem{Base: old, Disp: 4 * lanes * i}, sum[0], sum[0])
	}
	Label("added")
	t.activate()
	y := pointer("y")
	for i, sum := range t.sums {
		VMOVUPS(sum[0], Mem{Base: y, Disp: 4 * lanes * i})
	}
	end()
}
