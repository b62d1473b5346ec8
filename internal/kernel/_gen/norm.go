package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// Where the parts of type strip are.
const (
	stripLanes    = 8
	stripMean     = 4 * stripLanes * 0
	stripScale    = 4 * stripLanes * 1
	stripShift    = 4 * stripLanes * 2
	stripSlope    = 4 * stripLanes * 3
	stripLast     = 4 * stripLanes * 4 // offset
	stripSums     = 4 * stripLanes * 5
	stripProducts = stripSums + 8*stripLanes
	stripSize     = stripProducts + 8*stripLanes
)

// pair is eight float64 numbers: channels 0..4 and 4..8.
type pair [2]VecVirtual

func newPair() pair { return pair{YMM(), YMM()} }

// widen converts eight float32 numbers.
func widen(v VecVirtual) pair {
	p := newPair()
	VCVTPS2PD(v.AsX(), p[0])
	VEXTRACTF128(U8(1), v, p[1].AsX())
	VCVTPS2PD(p[1].AsX(), p[1])
	return p
}

func (p pair) load(m Mem) {
	VMOVUPD(m, p[0])
	VMOVUPD(m.Offset(32), p[1])
}

func (p pair) store(m Mem) {
	VMOVUPD(p[0], m)
	VMOVUPD(p[1], m.Offset(32))
}

func (p pair) add(q pair) {
	for i := range p {
		VADDPD(q[i], p[i], p[i])
	}
}

// fma computes p += a * b.
func (p pair) fma(a, b pair) {
	for i := range p {
		VFMADD231PD(a[i], b[i], p[i])
	}
}

// step is the code for eight channels of some neighbouring rows: s is where their strip or other structure is, at[i][r]
// where the values of slice i and row r are.
type step func(v lane, s Mem, at [][]Mem)

// rowsLoop is a loop over rows and their channels.
type rowsLoop struct {
	labels
	moving    []string // slices that the loop moves through
	structure string
	size      int // bytes of the structure for eight channels
	body      step

	p                      []Register
	s, rows, stride, third Register
}

const groupRows = 4 // that are summed in float32

// single emits a loop over single rows, in the order in which they are in memory: the hardware fetches ahead of that. Two rows at a
// time were 20% faster from the second cache, and 25% slower from memory.
func (l rowsLoop) single() {
	l.begin()
	l.over(1, 2)
}

// grouped emits a loop over groups of four rows, then over single ones.
func (l rowsLoop) grouped() {
	l.begin()
	l.third = GP64()
	LEAQ(Mem{Base: l.stride, Index: l.stride, Scale: 2}, l.third)
	l.over(groupRows, 1)
	l.over(1, 1)
}

func (l *rowsLoop) begin() {
	l.stride = bytes("stride")
	for _, m := range l.moving {
		l.p = append(l.p, pointer(m))
	}
	l.s, l.rows = integer(l.structure), integer("rows")
}

// over emits a loop over groups of `rows` rows, and in it over unroll times eight channels, then eight, then fewer. Registers of
// 16 lanes take the place of two of eight.
func (l rowsLoop) over(rows, unroll int) {
	l.labels = labels(l.name(fmt.Sprintf("rows%d", rows)))
	SUBQ(U32(rows), l.rows)
	JLT(LabelRef(l.name("end")))
	Label(l.name("group"))
	part, left := GP64(), integer("n")
	MOVQ(l.s, part)
	if lanes > stripLanes {
		l.channels(part, left, rows, 1)
		unroll = 1
	}
	registers(stripLanes, func() {
		for n := unroll; n > 0; n-- {
			l.channels(part, left, rows, n)
		}
		JZ(LabelRef(l.name("next")))
		l.body(few(left), Mem{Base: part}, l.at(rows, 0))
	})
	Label(l.name("next"))
	Comment("Back to the first channel, and on to the next rows.")
	back := integer("n")
	SUBQ(left, back)
	SHLQ(U8(2), back)
	for _, r := range l.p {
		SUBQ(back, r)
		if rows == groupRows {
			LEAQ(Mem{Base: r, Index: l.stride, Scale: 4}, r)
		} else {
			ADDQ(l.stride, r)
		}
	}
	SUBQ(U32(rows), l.rows)
	JGE(LabelRef(l.name("group")))
	Label(l.name("end"))
	ADDQ(U32(rows), l.rows)
}

// channels emits a loop over n registers of channels.
func (l rowsLoop) channels(part, left Register, rows, n int) {
	by, size := labels(l.name(fmt.Sprintf("by%d", n*lanes))), l.size*lanes/stripLanes
	SUBQ(U32(lanes*n), left)
	JLT(LabelRef(by.name("end")))
	Label(by.name("channels"))
	for i := range n {
		l.body(lane{}, Mem{Base: part, Disp: size * i}, l.at(rows, i))
	}
	for _, r := range l.p {
		ADDQ(U32(4*lanes*n), r)
	}
	ADDQ(U32(size*n), part)
	SUBQ(U32(lanes*n), left)
	JGE(LabelRef(by.name("channels")))
	Label(by.name("end"))
	ADDQ(U32(lanes*n), left)
}

// at is where eight channels are, n times eight behind the pointers, of each slice and row of a group.
func (l rowsLoop) at(rows, n int) (at [][]Mem) {
	for _, r := range l.p {
		m := []Mem{
			{Base: r},
			{Base: r, Index: l.stride, Scale: 1},
			{Base: r, Index: l.stride, Scale: 2},
			{Base: r, Index: l.third, Scale: 1},
		}[:rows]
		for i := range m {
			m[i] = m[i].Offset(4 * lanes * n)
		}
		at = append(at, m)
	}
	return at
}

// load reads a part of the strip, or with 16 lanes of two.
func load(s Mem, part int) VecVirtual {
	v := vector()
	if lanes > stripLanes {
		VMOVUPS(s.Offset(part), v.AsY())
		VINSERTF32X8(U8(1), s.Offset(stripSize+part), v, v)
	} else {
		VMOVUPS(s.Offset(part), v)
	}
	return v
}

// widen converts eight numbers in memory.
func (l lane) widen(m Mem) pair {
	if l.mask != nil {
		v := YMM()
		l.load(m, v)
		return widen(v)
	}
	p := newPair()
	VCVTPS2PD(m, p[0])
	VCVTPS2PD(m.Offset(16), p[1])
	return p
}

// minus returns m - v.
func (l lane) minus(m Mem, v VecVirtual) VecVirtual {
	d := vector()
	l.load(m, d)
	VSUBPS(v, d, d)
	return d
}

// strips is a loop whose structure are strips.
func strips(l labels, body step, moving ...string) rowsLoop {
	return rowsLoop{labels: l, moving: moving, structure: "s", size: stripSize, body: body}
}

// addTo adds float32 numbers to float64 ones of a strip, or of two.
func addTo(m Mem, v VecVirtual) {
	if set == avx512 {
		for i := range lanes / stripLanes {
			half, p := v.AsY(), ZMM()
			if i > 0 {
				high := YMM()
				VEXTRACTF32X8(U8(1), v, high)
				half = high
			}
			VCVTPS2PD(half, p)
			VADDPD(m.Offset(stripSize*i), p, p)
			VMOVUPD(p, m.Offset(stripSize*i))
		}
		return
	}
	p := widen(v)
	VADDPD(m, p[0], p[0])
	VADDPD(m.Offset(32), p[1], p[1])
	p.store(m)
}

// addSums adds to the strip the v and the a * b of some rows: the sum of a group is (0 + 1) + (2 + 3).
func addSums(s Mem, rows int, row func(i int) (v, a, b VecVirtual)) {
	var sum, half, product VecVirtual
	for i := range rows {
		v, a, b := row(i)
		if i == 0 {
			product = vector()
			VMULPS(a, b, product)
		} else {
			VFMADD231PS(a, b, product)
		}
		switch i {
		case 0:
			sum = v
		case 1:
			VADDPS(v, sum, sum)
		case 2:
			half = v
		case 3:
			VADDPS(v, half, half)
			VADDPS(half, sum, sum)
		}
	}
	addTo(s.Offset(stripSums), sum)
	addTo(s.Offset(stripProducts), product)
}

func normSums() {
	begin("normSums", "(rows, n, stride int, x []float32, s *float32)", "normSums"+set+" is normSumsGeneric.")
	strips("rows", func(v lane, s Mem, at [][]Mem) {
		mean := load(s, stripMean)
		addSums(s, len(at[0]), func(i int) (_, _, _ VecVirtual) {
			d := v.minus(at[0][i], mean)
			return d, d, d
		})
	}, "x").grouped()
	end()
}

// normalised returns (m - mean) * scale + shift.
func (l lane) normalised(m Mem, mean, scale, shift VecVirtual) VecVirtual {
	z := l.minus(m, mean)
	VFMADD213PS(shift, scale, z)
	return z
}

func normApply() {
	begin("normApply", "(rows, n, stride int, x []float32, s *float32, act uint8, y []float32)",
		"normApply"+set+" is normApplyGeneric.")
	eachNormActivation(func(l labels, a activation) {
		a.hold()
		strips(l, func(v lane, s Mem, at [][]Mem) {
			norm := a.norm(s)
			for i, m := range at[0] {
				v.store(norm(v, m), at[1][i])
			}
		}, "x", "y").single()
		release()
	})
}

func normBackwardSums() {
	begin("normBackwardSums", "(rows, n, stride int, x, dy []float32, s *float32, act uint8, dz []float32)",
		"normBackwardSums"+set+" is normBackwardSumsGeneric.")
	eachNormActivation(func(l labels, a activation) {
		moving := []string{"x", "dy", "dz"}
		if a.kind == identity {
			moving = moving[:2]
		}
		if a.biased() {
			strips(l, a.biasBackwardRows, moving...).grouped()
			return
		}
		base := a.backwardBase()
		strips(l, func(v lane, s Mem, at [][]Mem) {
			mean := load(s, stripMean)
			scale, shift := Op(s.Offset(stripScale)), VecVirtual(nil)
			if a.kind != identity && set == avx512 { // which has registers for them
				scale, shift = load(s, stripScale), load(s, stripShift)
			}
			addSums(s, len(at[0]), func(i int) (_, _, _ VecVirtual) {
				d := v.minus(at[0][i], mean)
				if a.kind == identity {
					dz := vector()
					v.load(at[1][i], dz)
					return dz, dz, d
				}
				z := vector()
				if shift != nil {
					VMOVAPS(shift, z)
				} else {
					VMOVUPS(s.Offset(stripShift), z)
				}
				VFMADD231PS(scale, d, z)
				dz := a.backwardFrom(v, at[1][i], base, z)
				v.store(dz, at[2][i])
				return dz, dz, d
			})
		}, moving...).grouped()
	})
}

// biasBackwardRows is the step of normBackwardSums for an activation that follows a bias.
func (a activation) biasBackwardRows(v lane, s Mem, at [][]Mem) {
	backward := a.biasBackward(s)
	addSums(s, len(at[0]), func(i int) (dz, left, right VecVirtual) {
		dy := vector()
		v.load(at[1][i], dy)
		dz, left, right = backward(v, at[0][i], dy)
		v.store(dz, at[2][i])
		return dz, left, right
	})
}

// backward returns dz * scale + (x - mean) * slope + offset.
type backwardApply struct{ mean, slope, offset, scale VecVirtual }

func newBackwardApply(s Mem) backwardApply {
	return backwardApply{load(s, stripMean), load(s, stripSlope), load(s, stripLast), load(s, stripScale)}
}

func (b backwardApply) value(v lane, x, dz Mem) VecVirtual {
	d := v.minus(x, b.mean)
	VFMADD213PS(b.offset, b.slope, d)
	v.fma(dz, b.scale, d)
	return d
}

func normBackwardApply() {
	begin("normBackwardApply", "(rows, n, stride int, x, dz []float32, s *float32, dx []float32)",
		"normBackwardApply"+set+" is normBackwardApplyGeneric.")
	strips("rows", func(v lane, s Mem, at [][]Mem) {
		b := newBackwardApply(s)
		for i := range at[0] {
			v.store(b.value(v, at[0][i], at[1][i]), at[2][i])
		}
	}, "x", "dz", "dx").single()
	end()
}

// sumsLoop adds what each row gives to float64 sums, row by row.
func sumsLoop(add func(v lane, sums pair, at [][]Mem, row int), moving ...string) {
	rowsLoop{labels: "rows", moving: moving, structure: "sums", size: 8 * lanes, body: func(v lane, s Mem, at [][]Mem) {
		sums := newPair()
		sums.load(s)
		for i := range at[0] {
			add(v, sums, at, i)
		}
		sums.store(s)
	}}.grouped()
	end()
}

func sumRows() {
	begin("sumRows", "(rows, n, stride int, x []float32, sums *[128]float64)", "sumRowsSIMD is sumRowsGeneric.")
	sumsLoop(func(v lane, sums pair, at [][]Mem, i int) { sums.add(v.widen(at[0][i])) }, "x")
}

func dotRows() {
	begin("dotRows", "(rows, n, stride int, x, y []float32, sums *[128]float64)", "dotRowsSIMD is dotRowsGeneric.")
	sumsLoop(func(v lane, sums pair, at [][]Mem, i int) {
		sums.fma(v.widen(at[0][i]), v.widen(at[1][i]))
	}, "x", "y")
}
