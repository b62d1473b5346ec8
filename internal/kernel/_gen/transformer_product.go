package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// multiplyStrips emits the product of a matrix with one strip, and for AVX-512 also with two, three and four.
func multiplyStrips() {
	tallest := []int{6}
	if set == avx512 {
		tallest = []int{8, 8, 8, 6}
	}
	for i, rows := range tallest {
		strips, heights := i+1, []int{rows, 4, 1}
		name := fmt.Sprint("multiply", strips)
		begin(name, "(rows, depth int, a *float32, aStride int, b *float32, bStride int, c *float32, cStride int, bias *float32, add bool, ahead *float32)",
			fmt.Sprintf("%s%s is multiplyGeneric for %d tokens. Meanwhile it fetches half as many rows, from ahead on, to the second cache.", name, set, 16*strips))
		p := stripProduct{strips: strips, a: integer("a"), c: integer("c"), aStride: bytes("aStride"), bStride: bytes("bStride")}
		for _, height := range heights {
			name := labels(fmt.Sprint("rows", height))
			counted(string(name), address("rows"), height, func() { p.tile(name, height) })
		}
		end()
	}
}

// stripProduct is the registers that last from one tile of a product to the next.
type stripProduct struct {
	strips           int
	a, c             Register
	aStride, bStride Register
}

// across is a line of each strip.
func across(strips matrixRows, n, line int) group {
	var g group
	for s := range n {
		for part := range perLine() {
			g = append(g, strips.at(s, line*lineBytes+4*lanes*part))
		}
	}
	return g
}

// startSums are the sums of a tile before its products: what c has, the bias, or zero.
func startSums(name labels, c matrixRows, strips, height int) []group {
	sums := make([]group, height)
	for i := range sums {
		sums[i] = across(c, strips, i).fresh()
	}
	CMPB(address("add"), U8(0))
	JEQ(LabelRef(name.name("bias")))
	for i, sum := range sums {
		sum.update(VMOVUPS, across(c, strips, i))
	}
	JMP(LabelRef(name.name("started")))
	Label(name.name("bias"))
	bias := integer("bias")
	TESTQ(bias, bias)
	JZ(LabelRef(name.name("zero")))
	for i, sum := range sums {
		sum.update(VBROADCASTSS, group{Mem{Base: bias, Disp: 4 * i}})
	}
	ADDQ(U32(4*height), address("bias"))
	JMP(LabelRef(name.name("started")))
	Label(name.name("zero"))
	for _, sum := range sums {
		sum.update(VXORPS, sum, sum)
	}
	Label(name.name("started"))
	return sums
}

// tile computes some rows of the product.
func (p stripProduct) tile(name labels, height int) {
	sums := startSums(name, rowsFrom(p.c, bytes("cStride"), p.strips), p.strips, height)
	a, b := rowsFrom(p.a, p.aStride, height), rowsFrom(integer("b"), p.bStride, p.strips)
	ahead, left := rowsFrom(integer("ahead"), p.aStride, height/2), integer("depth")
	for _, steps := range []int{16, 1} {
		counted(name.name(fmt.Sprint("depth", steps)), left, steps, func() {
			for k := range steps {
				if row := k / 4; k%4 == 3 && row < height/2 {
					PREFETCHT1(ahead.at(row, 0))
				}
				tokens := compute(VMOVUPS, across(b, p.strips, k))
				for i, sum := range sums {
					sum.update(VFMADD231PS, tokens, group{broadcast(a.at(i, 4*k))})
				}
			}
			a.advance(4 * steps)
			ahead.advance(4 * steps)
			b.advance(lineBytes * steps)
		})
	}
	c := rowsFrom(p.c, bytes("cStride"), p.strips)
	for i, sum := range sums {
		across(c, p.strips, i).update(VMOVUPS, sum)
	}
	ADDQ(U32(lineBytes*height), p.c)
	size := GP64()
	IMUL3Q(U32(height), p.aStride, size)
	ADDQ(size, p.a)
	ADDQ(size, address("ahead"))
}
