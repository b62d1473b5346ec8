package main

import (
	. "github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/ir"
	. "github.com/mmcloughlin/avo/operand"
)

// matrixProducts emits the functions for ARM's I8MM, which x86 has nothing like. int8_arm64.go declares them.
func matrixProducts() {
	begin("pairSteps", "(block []float32)", "")
	block := pointer("block")
	for step := 0; step < blockSteps; step += 2 {
		lines := linesAt(block, step+2)[step*perLine():]
		even, odd := lines[:perLine()], lines[perLine():]
		a, b := compute(VMOVUPS, even), compute(VMOVUPS, odd)
		even.update(VMOVUPS, compute(VUNPCKLPS, b, a))
		odd.update(VMOVUPS, compute(VUNPCKHPS, b, a))
	}
	end()
	integerProduct("multiplyInt8x1I8MM", 1, integerBlock.eights)
}

// smmla takes inputs, weights and sums. In each half, it adds the products of two rows and two tokens, over eight channels, to 2 x 2 sums.
func smmla(operands ...Op) {
	Instruction(&ir.Instruction{Opcode: "SMMLA", Operands: operands, Inputs: operands, Outputs: operands[2:]})
}

// eights is fours for paired steps. Of each four tokens, an even line has the first two, and an odd line the others.
func (k integerBlock) eights() func(row int) group {
	var sums [integerRows / 2][2]group
	for pair := range sums {
		sums[pair] = [2]group{k.line(start32Line), k.line(start32Line)}
	}
	for step := 0; step < blockSteps; step += 2 {
		even, odd := k.line(step), k.line(step+1)
		for pair, sum := range sums {
			w := vector()
			VBROADCASTI128(Mem{Base: k.a[0], Disp: 4 * integerRows * (step + pair)}, w)
			sum[0].update(smmla, even, group{w})
			sum[1].update(smmla, odd, group{w})
		}
	}
	return func(row int) group {
		sum, unzip := sums[row/2], [...]func(...Op){VUNPCKLPD, VUNPCKHPD}[row%2]
		return k.scale(row, compute(unzip, sum[1], sum[0]))
	}
}
