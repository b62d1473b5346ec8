package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// columnForms multiply a panel alone with four tiles: each step has to read less besides the values of their rows.
func columnForms() [][]*tile {
	all := anyForms()
	if set == avx512 {
		last := len(all) - 1
		all[last] = append([]*tile{{labels: "one_four", tiles: 4, parts: []int{16}}}, all[last]...)
	}
	return all
}

func multiplyColumns() {
	beside := ""
	if set == avx512 {
		beside = "beside, "
	}
	begin("multiplyColumns",
		"(tiles int, x []float32, offsets, starts []int, panel []float32, ld, "+beside+"cols int, "+
			"old, y, waste []float32, outputs []int, ahead []float32)",
		"multiplyColumns"+set+" is multiplyColumnsGeneric"+fetching("ahead"))
	fetched("ahead")
	eachForm(columnForms(), func(t *tile) {
		t.begin(func(int) VecVirtual { return zero() })
		t.sumColumns()
		t.finish(false)
	})
}

// sumColumns sums a tile of multiplyColumns. It passes over columns of zeros.
func (t *tile) sumColumns() {
	x, starts := pointer("x"), pointer("starts")
	var left []Register
	for i := range t.tiles {
		r := GP64()
		MOVQ(Mem{Base: starts, Disp: 8 * i}, r)
		LEAQ(Mem{Base: x, Index: r, Scale: 4}, r)
		left = append(left, r)
	}
	ADDQ(U32(8*t.tiles), baseOf("starts"))
	panel, table, depth, ld := pointer("panel"), pointer("offsets"), length("offsets"), bytes("ld")
	var beside Register
	if t.panels() > 1 {
		beside = bytes("beside")
	}
	step := func(n int, name string) {
		offset := GP64()
		MOVQ(Mem{Base: table, Disp: 8 * n}, offset)
		TESTQ(offset, offset)
		JLT(LabelRef(t.name(name)))
		var at Register
		t.step(func(i int) Mem {
			if i%rows == 0 {
				at = GP64()
				LEAQ(Mem{Base: left[i/rows], Index: offset, Scale: 4}, at)
			}
			return Mem{Base: at, Disp: 4 * (i % rows)}
		}, Mem{Base: panel}, beside)
		Label(t.name(name))
		ADDQ(ld, panel)
	}
	t.eachStep(depth, func(n int) {
		for k := range n {
			step(k, fmt.Sprintf("padding%d_of%d", k, n))
		}
		ADDQ(U32(8*n), table)
	})
}
