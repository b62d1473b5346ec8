package main

import (
	"fmt"
	"slices"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// transformer emits the functions of package transformer. They work on lines of 16 values, one for each token of a strip.
func transformer() {
	both := func() {
		multiplyStrips()
		normalizeStrip()
		softmaxStrip()
		activateLines()
		multiplyLines()
		spreadLines()
		hadamard()
		mixGroups()
		roundBlocks()
		multiplyIntegers()
	}
	both()
	wide(both)
	toStrip()
	fromStrip()
	if arm() {
		matrixProducts()
	}
}

const lineBytes = 64

// perLine is how many registers a line takes.
func perLine() int { return 16 / lanes }

// group is the operands of neighbouring lines. Instructions are emitted for all of them in turn, which hides their latencies. Where a
// group meets a longer one it is repeated.
type group []Op

// linesAt is n lines in memory.
func linesAt(p Register, n int) group {
	g := make(group, n*perLine())
	for i := range g {
		g[i] = Mem{Base: p, Disp: 4 * lanes * i}
	}
	return g
}

// splat is a constant: a register, or with AVX2, which has few, memory. As memory it must be an instruction's first operand.
func splat(v float32) group {
	if set == simd {
		return group{eight(v)}
	}
	return group{constant(v)}
}

// zeroLine is a line of zeros in registers.
func zeroLine() group {
	g := make(group, perLine())
	for i := range g {
		g[i] = zero()
	}
	return g
}

// update emits an instruction with g as its last operand.
func (g group) update(instruction func(...Op), operands ...group) group {
	for i, last := range g {
		var ops []Op
		for _, o := range operands {
			ops = append(ops, o[i%len(o)])
		}
		instruction(append(ops, last)...)
	}
	return g
}

// fresh is as many new registers.
func (g group) fresh() group {
	out := make(group, len(g))
	for i := range out {
		out[i] = vector()
	}
	return out
}

// compute emits an instruction into new registers.
func compute(instruction func(...Op), operands ...group) group {
	return slices.MaxFunc(operands, func(a, b group) int { return len(a) - len(b) }).fresh().update(instruction, operands...)
}

// gather folds the lines of g into the line total, two by two, so that the order is the same for groups of two lines and of four.
func (g group) gather(instruction func(...Op), total group) {
	for pair := range slices.Chunk(g, 2*perLine()) {
		if len(pair) > perLine() {
			pair = compute(instruction, pair[:perLine()], pair[perLine():])
		}
		total.update(instruction, pair, total)
	}
}

// eachLine loops over the lines of a slice, four registers at a time and then fewer.
func eachLine(name labels, slice string, body func(at group)) {
	p, left := pointer(slice), length(slice)
	for n := 4 / perLine(); n > 0; n /= 2 {
		counted(name.name(fmt.Sprint(n)), left, 16*n, func() {
			body(linesAt(p, n))
			ADDQ(U32(n*lineBytes), p)
		})
	}
}

// counted repeats a body as long as it can take step from left.
func counted(name string, left Op, step int, body func()) {
	CMPQ(left, U32(step))
	JLT(LabelRef(name + "_done"))
	Label(name)
	body()
	SUBQ(U32(step), left)
	CMPQ(left, U32(step))
	JGE(LabelRef(name))
	Label(name + "_done")
}

// polynomial returns a function that computes c[0] + c[1] x + ..., by Horner's rule.
func polynomial(c ...float32) func(x group) group {
	var terms []group
	for _, v := range slices.Backward(c) {
		terms = append(terms, splat(v))
	}
	return func(x group) group {
		sum := x.fresh().update(VMOVUPS, terms[0])
		for _, term := range terms[1:] {
			sum.update(VFMADD213PS, term, x)
		}
		return sum
	}
}

// powerOfTwo returns a function that splits 2^t, for t from -126 to 126, into a power with a whole exponent and a factor near 1. Their product is
// off by less than 2e-7 of itself. It overwrites t.
func powerOfTwo() func(t group) (power, factor group) {
	rounder, series := splat(exponentRounder), polynomial(fractionSeries...)
	return func(t group) (power, factor group) {
		power = compute(VADDPS, rounder, t)
		t.update(VSUBPS, compute(VSUBPS, rounder, power), t)
		return power.update(VPSLLD, group{U8(23)}, power), series(t)
	}
}

func normalizeStrip() {
	begin("normalize", "(x, scale, shift []float32, share, epsilon float32)", "normalize"+set+" is normalizeGeneric; share is 1 / channels.")
	share, mean, variance := group{broadcast(address("share"))}, zeroLine(), zeroLine()
	eachLine("mean", "x", func(at group) { compute(VMOVUPS, at).gather(VADDPS, mean) })
	mean.update(VMULPS, share, mean)
	eachLine("variance", "x", func(at group) {
		d := compute(VSUBPS, at, mean)
		d.update(VMULPS, d, d).gather(VADDPS, variance)
	})
	variance.update(VFMADD213PS, group{broadcast(address("epsilon"))}, share)
	inverse := compute(VDIVPS, compute(VSQRTPS, variance), group{constant(1)})
	x, scale, shift, left := pointer("x"), pointer("scale"), pointer("shift"), length("scale")
	counted("apply", left, 1, func() {
		v := compute(VMULPS, inverse, compute(VSUBPS, mean, compute(VMOVUPS, linesAt(x, 1))))
		v.update(VFMADD213PS, group{broadcast(Mem{Base: shift})}, group{broadcast(Mem{Base: scale})})
		linesAt(x, 1).update(VMOVUPS, v)
		ADDQ(U32(lineBytes), x)
		ADDQ(U32(4), scale)
		ADDQ(U32(4), shift)
	})
	end()
}

func softmaxStrip() {
	begin("softmax", "(x, inverse []float32, scale float32, q, k, v []float32)", "softmax"+set+" is softmaxGeneric"+fetching("q, k and v"))
	fetched("q", "k", "v")
	ahead := []Register{pointer("q"), pointer("k"), pointer("v")}
	top := compute(VMOVUPS, linesAt(pointer("x"), 1))
	eachLine("top", "x", func(at group) { compute(VMOVUPS, at).gather(VMAXPS, top) })
	sum, split, least := zeroLine(), powerOfTwo(), splat(-64)
	scale := inMemoryWithSIMD(group{broadcast(address("scale"))})
	top = inMemoryWithSIMD(top)
	eachLine("powers", "x", func(at group) {
		for i, name := range []string{"q", "k", "v"} {
			fetch(name, ahead[i], 1)
		}
		t := compute(VMOVUPS, at)
		t.update(VSUBPS, top, t).update(VMULPS, scale, t).update(VMAXPS, least, t)
		power, factor := split(t)
		at.update(VMOVUPS, power.update(VMULPS, factor, power))
		power.gather(VADDPS, sum)
	})
	linesAt(pointer("inverse"), 1).update(VMOVUPS, compute(VDIVPS, sum, group{constant(1)}))
	end()
}

// inMemoryWithSIMD moves a line out of the registers.
func inMemoryWithSIMD(g group) group {
	if set != simd {
		return g
	}
	return linesOnStack(1).update(VMOVUPS, g)
}

// activateLines emits x / (1 + 2^(x p(x^2))), which all activations are.
func activateLines() {
	emit := func(p func(x group) group) {
		split, least, most, one := powerOfTwo(), splat(-64), splat(64), splat(1)
		eachLine("lines", "x", func(at group) {
			t := compute(VMOVUPS, at)
			t = compute(VMULPS, at, p(t.update(VMULPS, t, t)))
			power, factor := split(t.update(VMAXPS, least, t).update(VMINPS, most, t))
			power.update(VFMADD213PS, one, factor)
			at.update(VMOVUPS, compute(VDIVPS, power, compute(VMOVUPS, at)))
		})
		end()
	}
	begin("gelu", "(x []float32)", "gelu"+set+" is GELU. Its polynomial is a minimax fit, off by less than 1e-7 in the result.")
	emit(polynomial(-2.3022072, -0.104838601, 9.56081146e-05, 0.000159384529, -1.14517016e-05, 3.84995635e-07, -5.20869363e-09))

	begin("swish", "(x []float32, linear, cubic float32)", "swish"+set+" is x / (1 + 2^(linear x + cubic x^3)).")
	linear, cubic := group{broadcast(address("linear"))}, group{broadcast(address("cubic"))}
	emit(func(square group) group { return square.update(VFMADD213PS, linear, cubic) })
}

func multiplyLines() {
	begin("multiplyLines", "(x, by []float32, step int)", "multiplyLines"+set+" is multiplyLinesGeneric.")
	x, by, step, left := pointer("x"), pointer("by"), bytes("step"), length("x")
	counted("lines", left, 16, func() {
		linesAt(x, 1).update(VMOVUPS, compute(VMULPS, linesAt(by, 1), compute(VMOVUPS, linesAt(x, 1))))
		ADDQ(U32(lineBytes), x)
		ADDQ(step, by)
	})
	end()
}

func spreadLines() {
	begin("spreadLines", "(y, x []float32, stride int)", "spreadLines"+set+" is spreadLinesGeneric.")
	y, x, stride, left := pointer("y"), pointer("x"), bytes("stride"), length("x")
	counted("lines", left, 16, func() {
		linesAt(y, 1).update(VMOVUPS, compute(VMOVUPS, linesAt(x, 1)))
		ADDQ(U32(lineBytes), x)
		ADDQ(stride, y)
	})
	end()
}

// matrixRows addresses up to nine rows of a matrix, three from each pointer.
type matrixRows struct {
	thirds []Register
	stride Register
}

func rowsFrom(first, stride Register, n int) matrixRows {
	m := matrixRows{stride: stride}
	for i := 0; i < n; i += 3 {
		p := GP64()
		if i == 0 {
			MOVQ(first, p)
		} else {
			LEAQ(m.at(i-1, 0), p)
			ADDQ(stride, p)
		}
		m.thirds = append(m.thirds, p)
	}
	return m
}

func (m matrixRows) at(row, offset int) Mem {
	if row%3 == 0 {
		return Mem{Base: m.thirds[row/3], Disp: offset}
	}
	return Mem{Base: m.thirds[row/3], Index: m.stride, Scale: uint8(row % 3), Disp: offset}
}

func (m matrixRows) advance(offset int) {
	for _, p := range m.thirds {
		ADDQ(U32(offset), p)
	}
}

// fourColumns reads four columns of eight rows, each into a register.
func fourColumns(at func(row int) Mem) [4]VecVirtual {
	var v [4]VecVirtual
	for i := range v {
		v[i] = YMM()
		VMOVUPS(at(i), v[i].AsX())
		VINSERTF128(U8(1), at(4+i), v[i], v[i])
	}
	return transposed(v)
}

func toStrip() {
	begin("toStrip", "(strip, x []float32, stride, channels int)", "toStripSIMD is toStripGeneric for 8 tokens and a multiple of 4 channels.")
	strip, x, left := pointer("strip"), rowsFrom(pointer("x"), bytes("stride"), 8), integer("channels")
	counted("channels", left, 4, func() {
		for i, v := range fourColumns(func(row int) Mem { return x.at(row, 0) }) {
			VMOVUPS(v, Mem{Base: strip, Disp: i * lineBytes})
		}
		x.advance(16)
		ADDQ(U32(4*lineBytes), strip)
	})
	end()
}

func fromStrip() {
	emit := func(finish func(tokens group), next func()) {
		strip, y, left := pointer("strip"), rowsFrom(pointer("y"), bytes("stride"), 4), integer("channels")
		counted("channels", left, 8, func() {
			var tokens, to group
			for i, v := range fourColumns(func(row int) Mem { return Mem{Base: strip, Disp: row * lineBytes} }) {
				tokens, to = append(tokens, v), append(to, y.at(i, 0))
			}
			finish(tokens)
			to.update(VMOVUPS, tokens)
			y.advance(32)
			ADDQ(U32(8*lineBytes), strip)
			next()
		})
		end()
	}
	begin("fromStrip", "(y, strip []float32, stride, channels int)", "fromStripSIMD is fromStripGeneric for 4 tokens and a multiple of 8 channels.")
	emit(func(group) {}, func() {})

	begin("addStrip", "(y, x, gain, strip []float32, stride, channels int)", "addStripSIMD is addStripGeneric for 4 tokens and a multiple of 8 channels.")
	x, gain := rowsFrom(pointer("x"), bytes("stride"), 4), pointer("gain")
	emit(func(tokens group) {
		tokens.update(VMULPS, group{Mem{Base: gain}}, tokens)
		tokens.update(VADDPS, group{x.at(0, 0), x.at(1, 0), x.at(2, 0), x.at(3, 0)}, tokens)
	}, func() {
		x.advance(32)
		ADDQ(U32(32), gain)
	})
}
