package main

import (
	"fmt"
	"math"
	"slices"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The layout of quantized blocks, which int8.go of package transformer describes.
const (
	blockSteps = 8 // words of four channels

	// Lines of a block of inputs, after its steps.
	start16Line, start32Line, stepLine, blockLines = 8, 9, 10, 11

	// Words of a row in a block of weights, after its steps. The words of four rows alternate.
	factor16Word, factorWord, blockWords = 8, 9, 10
	integerRows                          = 4

	// The largest norms of 16 inputs and of 16 weights. Rounding adds at most 2 to each, and 140 * 234 < 2^15.
	inputNorm, weightNorm = 138, 232

	// ARM converts int32 slowly, and has no offset to cancel. Its sums start at the bits of this float32, whose last place is 1, so subtracting it converts them.
	floatBias = 3 << 22
)

// butterflies is the Hadamard transform of eight registers.
func butterflies(v group) group {
	for distance := 1; distance < len(v); distance *= 2 {
		for i := range v {
			if j := i + distance; i&distance == 0 {
				v[i], v[j] = result(VADDPS, v[j], v[i]), result(VSUBPS, v[j], v[i])
			}
		}
	}
	return v
}

func hadamard() {
	begin("hadamard", "(y, x, factors, offsets []float32)", "hadamard"+set+" computes y = H (x * factors + offsets) for 64 lines, with Hadamard's matrix H.")
	y, x, factors, offsets, left := pointer("y"), pointer("x"), pointer("factors"), pointer("offsets"), GP64()
	eight := func(p Register, part, apart int) (g group) {
		for i := range 8 {
			g = append(g, Mem{Base: p, Disp: 4*lanes*part + i*apart*lineBytes})
		}
		return g
	}
	MOVQ(U32(8), left)
	counted("near", left, 1, func() {
		for part := range perLine() {
			var v group
			for i, at := range eight(x, part, 1) {
				sum := broadcast(Mem{Base: offsets, Disp: 4 * i})
				VFMADD231PS(at, broadcast(Mem{Base: factors, Disp: 4 * i}), sum)
				v = append(v, sum)
			}
			eight(y, part, 1).update(VMOVUPS, butterflies(v))
		}
		ADDQ(U32(8*lineBytes), x)
		ADDQ(U32(8*lineBytes), y)
		ADDQ(U32(32), factors)
		ADDQ(U32(32), offsets)
	})
	y = pointer("y")
	MOVQ(U32(8*perLine()), left)
	counted("far", left, 1, func() {
		eight(y, 0, 8).update(VMOVUPS, butterflies(compute(VMOVUPS, eight(y, 0, 8))))
		ADDQ(U32(4*lanes), y)
	})
	end()
}

func mixGroups() {
	begin("mixGroups", "(x, y []float32)", "mixGroups"+set+" replaces 64 lines of x and of y by their sum and their difference, over the root of 2.")
	x, y, left, half := pointer("x"), pointer("y"), GP64(), constant(math.Sqrt2/2)
	MOVQ(U32(64), left)
	counted("lines", left, 1, func() {
		for part := range perLine() {
			first, second := Mem{Base: x, Disp: 4 * lanes * part}, Mem{Base: y, Disp: 4 * lanes * part}
			a, b := result(VMULPS, half, result(VMOVUPS, first)), result(VMULPS, half, result(VMOVUPS, second))
			VMOVUPS(result(VADDPS, b, a), first)
			VMOVUPS(result(VSUBPS, b, a), second)
		}
		ADDQ(U32(lineBytes), x)
		ADDQ(U32(lineBytes), y)
	})
	end()
}

// tokenBytes is the shuffle that gathers the four bytes of each token.
var tokenBytes *Mem

func roundBlocks() {
	if tokenBytes == nil {
		m := GLOBL("tokenBytes", RODATA|NOPTR)
		for i := range 16 {
			DATA(4*i, U32(0x0c080400+0x01010101*(i%4)))
		}
		tokenBytes = &m
	}
	measureBlock("measureInputs", "no two neighbours add up to more than 128", inputNorm, func(a, b Op) (norm, top VecVirtual) {
		sum := result(VADDPS, a, b)
		norm = result(VMULPS, a, a)
		VFMADD231PS(b, b, norm)
		return norm, result(VMAXPS, result(VMULPS, sum, sum), norm)
	})
	measureBlock("measureWeights", "none is beyond 127", weightNorm, func(a, b Op) (norm, top VecVirtual) {
		a, b = result(VMULPS, a, a), result(VMULPS, b, b)
		return result(VADDPS, a, b), result(VMAXPS, a, b)
	})
	roundBlock()
}

func lineAt(p Register, line int) Mem { return Mem{Base: p, Disp: line * lineBytes} }

// eachPart emits a loop over the registers of a line.
func eachPart(body func(), pointers ...Register) {
	left := GP64()
	MOVQ(U32(uint32(perLine())), left)
	counted("parts", left, 1, func() {
		body()
		for _, p := range pointers {
			ADDQ(U32(4*lanes), p)
		}
	})
}

// measureBlock emits a function that finds the step of 32 lines. measure gives the sum of two neighbours' squares, and the square of what must stay within 127.
func measureBlock(name, bound string, limit float32, measure func(a, b Op) (norm, top VecVirtual)) {
	begin(name, "(squares, x []float32)",
		fmt.Sprintf("%s%s raises a line to the squares of the least steps with which, of 32 lines, %s and each half has a norm of at most %g + 2.", name, set, bound, limit))
	squares, x := pointer("squares"), pointer("x")
	eachPart(func() {
		norms, top := [2]VecVirtual{zero(), zero()}, zero()
		for i := 0; i < 4*blockSteps; i += 2 {
			norm, most := measure(result(VMOVUPS, lineAt(x, i)), result(VMOVUPS, lineAt(x, i+1)))
			VADDPS(norm, norms[i/2%2], norms[i/2%2])
			VMAXPS(most, top, top)
		}
		square := result(VMULPS, constant(1/(limit*limit)), result(VMAXPS, norms[0], norms[1]))
		VMAXPS(square, result(VMULPS, constant(1.0/(127*127)), top), square)
		VMOVUPS(result(VMAXPS, square, result(VMOVUPS, lineAt(squares, 0))), lineAt(squares, 0))
	}, squares, x)
	end()
}

func roundBlock() {
	begin("roundBlock", "(block, x, squares []float32)", "roundBlock"+set+" rounds 32 lines to a block, given the squares of their steps.")
	block, x, squares := pointer("block"), pointer("x"), pointer("squares")
	eachPart(func() {
		step := result(VSQRTPS, result(VMOVUPS, lineAt(squares, 0)))
		VMOVUPS(step, lineAt(block, stepLine))

		inverse, order, ones, sums := result(VDIVPS, step, constant(1)), result(VMOVUPS, *tokenBytes), broadcast(table(0x01010101)), zero()
		for k := range blockSteps {
			var v [4]VecVirtual
			for i := range v {
				v[i] = result(VCVTPS2DQ, result(VMULPS, lineAt(x, 4*k+i), inverse))
			}
			words := result(VPSHUFB, order, result(VPACKSSWB, result(VPACKSSDW, v[3], v[2]), result(VPACKSSDW, v[1], v[0])))
			VMOVUPS(words, lineAt(block, k))
			VPADDW(result(VPMADDUBSW, words, ones), sums, sums)
		}
		offset := broadcast(table(0xff80ff80)) // -128, twice
		VMOVUPS(result(VPMULLW, offset, sums), lineAt(block, start16Line))
		if arm() {
			VMOVUPS(constant(floatBias), lineAt(block, start32Line))
		} else {
			VMOVUPS(result(VPMADDWD, offset, sums), lineAt(block, start32Line))
		}
	}, block, x, squares)
	end()
}

// multiplyIntegers emits the products of quantized weights and strips, without VNNI and with it.
func multiplyIntegers() {
	most, tall := 1, []int{6, 6}
	if set == avx512 {
		most = 3
	}
	if set == avx512 || arm() {
		tall = nil
	}
	for strips := 1; strips <= most; strips++ {
		integerProduct(fmt.Sprint("multiplyInt8x", strips), strips, integerBlock.pairs, tall...)
		integerProduct(fmt.Sprint("multiplyInt8x", strips, "VNNI"), strips, integerBlock.fours)
		integerProduct(fmt.Sprint("multiplyCoarse", strips, "VNNI"), strips, nil)
	}
}

// integerBlock is a block of some rows of weights, and of some strips.
type integerBlock struct {
	a           []Register // one for each four rows
	first, rows int        // of those
	b           matrixRows
	strips      int
	bias        group // floatBias, on ARM
}

func (k integerBlock) line(i int) group { return compute(VMOVUPS, across(k.b, k.strips, i)) }

func (k integerBlock) word(row, i int) group {
	row += k.first
	return group{broadcast(Mem{Base: k.a[row/integerRows], Disp: 4 * (i*integerRows + row%integerRows)})}
}

// pairs adds up in 16 bits. The sums wrap around on the way, but end within range.
func (k integerBlock) pairs() func(row int) group {
	sums := make([]group, k.rows)
	for step := range blockSteps {
		x := k.line(step)
		for row := range sums {
			products := compute(VPMADDUBSW, x, k.word(row, step))
			if step == 0 {
				sums[row] = products.update(VPADDW, across(k.b, k.strips, start16Line), products)
			} else {
				sums[row].update(VPADDW, products, sums[row])
			}
		}
	}
	return func(row int) group {
		return sums[row].update(VPMADDWD, k.word(row, factor16Word), sums[row]).update(VCVTDQ2PS, sums[row])
	}
}

// fours gives the same with VNNI. Both round the exact product of a sum and its factor once.
func (k integerBlock) fours() func(row int) group {
	sums := make([]group, k.rows)
	for row := range sums {
		sums[row] = k.line(start32Line)
	}
	for step := range blockSteps {
		x := k.line(step)
		for row, sum := range sums {
			sum.update(VPDPBUSD, x, k.word(row, step))
		}
	}
	return func(row int) group { return k.scale(row, sums[row]) }
}

// scale converts a row's sums, and multiplies them by its factor.
func (k integerBlock) scale(row int, sums group) group {
	if arm() {
		return sums.update(VSUBPS, k.bias, sums).update(VMULPS, sums, k.word(row, factorWord)) // in this order, by one lane
	}
	return sums.update(VCVTDQ2PS, sums).update(VMULPS, k.word(row, factorWord), sums)
}

// integerProduct emits a product in tiles of four rows. As far as there are enough rows, it first takes tiles of the given heights, which load less.
// Without a way to multiply a block, it is for blocks that all have a scale of 1, and adds them up in int32.
func integerProduct(name string, strips int, multiply func(integerBlock) func(row int) group, heights ...int) {
	begin(name, "(rows, blocks int, a *uint32, scales, b *float32, bStride int, c *float32, cStride int, bias *float32, add bool, ahead *uint32)",
		fmt.Sprintf("%s%s is multiply1%s for quantized blocks of %d tokens; rows is a multiple of 4. It fetches a line from ahead on for each block of four rows.", name, set, set, 16*strips))
	p := integerTiles{multiply: multiply, strips: strips, a: integer("a"), ahead: integer("ahead"), scales: integer("scales"), bias: integer("bias")}
	p.c = rowsFrom(integer("c"), bytes("cStride"), strips)
	if set == simd && multiply != nil { // it has too few registers
		p.totals = slices.Collect(slices.Chunk(linesOnStack(slices.Max(append(heights, integerRows))), perLine()))
	}
	if heights != nil {
		p.loop("tall", heights...)
	}
	p.loop("rows", integerRows)
	end()
}

// integerTiles is the registers that last from one tile of a quantized product to the next.
type integerTiles struct {
	multiply               func(integerBlock) func(row int) group
	strips                 int
	a, ahead, scales, bias Register
	c                      matrixRows
	totals                 []group // of each row, if they are in memory
}

// loop repeats a series of tiles, whose heights add up to a multiple of four.
func (p integerTiles) loop(name labels, heights ...int) {
	rows := 0
	for _, height := range heights {
		rows += height
	}
	counted(string(name), address("rows"), rows, func() {
		first := 0
		for i, height := range heights {
			p.tile(labels(name.name(fmt.Sprint(i))), first, height)
			first = (first + height) % integerRows
		}
	})
}

// tile computes some rows, which start at the first of the four at p.a. It leaves p.a at the four with the next row.
func (p integerTiles) tile(name labels, first, rows int) {
	totals := make([]group, rows)
	copy(totals, p.totals)
	for row := range totals {
		if totals[row] == nil {
			totals[row] = across(p.c, p.strips, row).fresh()
		}
		totals[row].update(VMOVUPS, group{zero()})
	}
	block := integerBlock{a: []Register{p.a}, first: first, rows: rows, b: rowsFrom(integer("b"), bytes("bStride"), p.strips), strips: p.strips}
	if first+rows > integerRows {
		next := integer("blocks")
		IMUL3Q(U32(4*blockWords*integerRows), next, next)
		ADDQ(p.a, next)
		block.a = append(block.a, next)
	}
	if p.multiply == nil {
		p.sumExactly(name, block, totals)
	} else {
		p.sum(name, block, totals)
	}
	for _, total := range totals {
		if scaled := compute(VMULPS, total, block.line(0)); p.totals != nil {
			total.update(VMOVUPS, scaled)
		} else {
			copy(total, scaled)
		}
	}
	if first+rows == 2*integerRows {
		MOVQ(block.a[1], p.a)
	}
	p.finish(name, totals)
}

// eachBlock emits the loop over the blocks. It leaves the strips at the line after them, which has the tokens' scales.
func (p integerTiles) eachBlock(name labels, block integerBlock, body func()) {
	counted(name.name("blocks"), integer("blocks"), 1, func() {
		for range (block.first + block.rows) / integerRows {
			PREFETCHT1(Mem{Base: p.ahead})
			ADDQ(U32(lineBytes), p.ahead)
		}
		body()
		for _, a := range block.a {
			ADDQ(U32(4*blockWords*integerRows), a)
		}
		block.b.advance(blockLines * lineBytes)
	})
}

// sumExactly is sum for scales of 1. The other way gives the same bits, since float32 holds every such total.
func (p integerTiles) sumExactly(name labels, block integerBlock, totals []group) {
	p.eachBlock(name, block, func() {
		for step := range blockSteps {
			x := block.line(step)
			for row, total := range totals {
				total.update(VPDPBUSD, x, block.word(row, step))
			}
		}
	})
	for _, total := range totals {
		if !arm() {
			total.update(VPADDD, block.line(1), total)
		}
		total.update(VCVTDQ2PS, total)
	}
}

// sum adds all blocks to the totals.
func (p integerTiles) sum(name labels, block integerBlock, totals []group) {
	if arm() {
		block.bias = group{constant(floatBias)}
	}
	p.eachBlock(name, block, func() {
		products, steps := p.multiply(block), block.line(stepLine)
		for row, total := range totals {
			if sum := products(row); set == simd {
				total.update(VMOVUPS, sum.update(VFMADD213PS, total, steps))
			} else {
				total.update(VFMADD231PS, sum, steps)
			}
		}
	})
}

// finish scales the totals, and writes them with the bias, or adds them.
func (p integerTiles) finish(name labels, totals []group) {
	write := func(start func(row int) group) {
		for row, total := range totals {
			across(p.c, p.strips, row).update(VMOVUPS, start(row).update(VFMADD231PS, total, group{broadcast(Mem{Base: p.scales, Disp: 4 * row})}))
		}
	}
	CMPB(address("add"), U8(0))
	JEQ(LabelRef(name.name("bias")))
	write(func(row int) group { return compute(VMOVUPS, across(p.c, p.strips, row)) })
	JMP(LabelRef(name.name("finished")))
	Label(name.name("bias"))
	write(func(row int) group {
		return totals[row].fresh().update(VBROADCASTSS, group{Mem{Base: p.bias, Disp: 4 * row}})
	})
	Label(name.name("finished"))
	p.c.advance(len(totals) * lineBytes)
	ADDQ(U32(4*len(totals)), p.scales)
	ADDQ(U32(4*len(totals)), p.bias)
}

// linesOnStack is room for n lines, aligned.
func linesOnStack(n int) group {
	p := GP64()
	LEAQ(AllocLocal((n+1)*lineBytes).Offset(lineBytes), p)
	ANDQ(I32(-lineBytes), p)
	return linesAt(p, n)
}
