package main

import (
	"fmt"
	"math"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// pixels are the functions that change views.
func pixels() {
	rotations := GLOBL("rotations", RODATA|NOPTR) // from value n on: the permutation that rotates by n lanes
	for i := range 2 * lanes {
		DATA(4*i, U32(i%lanes))
	}
	brighten()
	contrast()
	saturate(rotations)
	turnHue(rotations)
	normalize()
	combineRows()
	resampleRow()
	wide(resampleFour)
	halveRows()
}

// eachValue emits a loop that changes v, eight values at a time.
func eachValue(change func(x VecVirtual)) {
	wholeOf("v", lanes, []string{"v"}, []int{4}, func(at []Mem) {
		x := YMM()
		VMOVUPS(at[0], x)
		change(x)
		VMOVUPS(x, at[0])
	})
	end()
}

// everyThird are the lanes from 0, 1 and 2 on that hold the same channel.
var everyThird = [3]U8{0b01001001, 0b10010010, 0b00100100}

// braid takes lanes first, first+3 ... of the first register, the lanes after them of the second, and the others of the third. That makes a
// channel of three registers of pixels, and one of those of the three channels.
func braid(v [3]VecVirtual, first int) VecVirtual {
	out := YMM()
	VBLENDPS(everyThird[(first+1)%3], v[1], v[0], out)
	VBLENDPS(everyThird[(first+2)%3], v[2], out, out)
	return out
}

// eachPixel emits a loop that changes v, eight pixels at a time, with a register for each channel.
func eachPixel(rotations Mem, change func(rgb [3]VecVirtual)) {
	rotate := func(v VecVirtual, n int) {
		if n%lanes != 0 {
			order := YMM()
			VMOVUPS(rotations.Offset(4*n), order)
			VPERMPS(v, order, v)
		}
	}
	wholeOf("v", 3*lanes, []string{"v"}, []int{4}, func(at []Mem) {
		var pixels, rgb [3]VecVirtual
		for i := range pixels {
			pixels[i] = YMM()
			VMOVUPS(at[0].Offset(4*lanes*i), pixels[i])
		}
		for c := range rgb {
			rgb[c] = braid(pixels, c)
			rotate(rgb[c], c)
		}
		change(rgb)
		for c := range rgb {
			rotate(rgb[c], lanes-c)
		}
		for i := range pixels {
			VMOVUPS(braid(rgb, i), at[0].Offset(4*lanes*i))
		}
	})
	end()
}

// clamp cuts to [0, 1]; NaN becomes 0.
func clamp(x VecVirtual) {
	VMAXPS(eight(0), x, x)
	VMINPS(eight(1), x, x)
}

// moveAway computes x = clamp(x + share (x - from)).
func moveAway(x, from, share VecVirtual) {
	d := YMM()
	VSUBPS(from, x, d)
	VMULPS(share, d, d)
	VADDPS(d, x, x)
	clamp(x)
}

func brighten() {
	begin("brighten", "(v []float32, factor float32)", "brightenSIMD is brightenGeneric for a multiple of eight values.")
	factor := broadcast(address("factor"))
	eachValue(func(x VecVirtual) {
		VMULPS(factor, x, x)
		VMINPS(eight(1), x, x)
	})
}

func contrast() {
	begin("contrast", "(v []float32, mean, share float32)", "contrastSIMD is contrastGeneric for a multiple of eight values.")
	mean, share := broadcast(address("mean")), broadcast(address("share"))
	eachValue(func(x VecVirtual) { moveAway(x, mean, share) })
}

func saturate(rotations Mem) {
	begin("saturate", "(v []float32, share float32)", "saturateSIMD is saturateGeneric for a multiple of eight pixels.")
	share := broadcast(address("share"))
	eachPixel(rotations, func(rgb [3]VecVirtual) {
		grey, part := zero(), YMM()
		for c, weight := range []float32{0.2989, 0.587, 0.114} {
			VMULPS(eight(weight), rgb[c], part)
			VADDPS(part, grey, grey)
		}
		for _, x := range rgb {
			moveAway(x, grey, share)
		}
	})
}

func turnHue(rotations Mem) {
	begin("turnHue", "(v []float32, sixths float64)", "turnHueSIMD is turnHueGeneric for a multiple of eight pixels.")
	sixths, two, six := YMM(), YMM(), YMM()
	VBROADCASTSD(address("sixths"), sixths)
	VMOVUPD(quad(2), two)
	VMOVUPD(quad(6), six)
	eachPixel(rotations, func(rgb [3]VecVirtual) {
		hue, low, span := toHue(rgb)
		halves := [2]VecVirtual{YMM(), YMM()}
		for i, h := range halves {
			VEXTRACTF128(U8(i), hue, h.AsX())
			VCVTPS2PD(h.AsX(), h)
			VADDPD(sixths, h, h)
			circle := YMM()
			VCMPPD(U8(notLessThan), six, h, circle)
			VANDPD(six, circle, circle)
			VSUBPD(circle, h, h)
			for range 2 {
				VCMPPD(U8(lessThan), quad(0), h, circle)
				VANDPD(six, circle, circle)
				VADDPD(circle, h, h)
			}
		}
		for c, x := range rgb {
			shares := [2]VecVirtual{YMM(), YMM()}
			for i, away := range shares {
				around := YMM()
				VSUBPD(quad(float64(2*c)), halves[i], away)
				VANDPD(quadBits(math.MaxInt64), away, away)
				VSUBPD(away, six, around)
				VMINPD(around, away, away)
				VSUBPD(away, two, away)
				VCVTPD2PSY(away, away.AsX())
			}
			VINSERTF128(U8(1), shares[1].AsX(), shares[0], x)
			clamp(x)
			VMULPS(span, x, x)
			VADDPS(low, x, x)
		}
	})
}

// toHue gives the hue in sixths, NaN for grey, the lowest channel, and how far the highest is above it.
func toHue(rgb [3]VecVirtual) (hue, low, span VecVirtual) {
	hue, low, span = YMM(), YMM(), YMM()
	high, peak := YMM(), constant(4)
	VMAXPS(rgb[1], rgb[0], high)
	VMAXPS(rgb[2], high, high)
	VMINPS(rgb[1], rgb[0], low)
	VMINPS(rgb[2], low, low)
	VSUBPS(low, high, span)
	VSUBPS(rgb[1], rgb[0], hue)
	for c := 1; c >= 0; c-- {
		highest, difference := YMM(), YMM()
		VCMPPS(U8(notLessThan), high, rgb[c], highest)
		VSUBPS(rgb[(c+2)%3], rgb[c+1], difference)
		VBLENDVPS(highest, difference, hue, hue)
		VBLENDVPS(highest, eight(float32(2*c)), peak, peak)
	}
	VDIVPS(span, hue, hue)
	VADDPS(peak, hue, hue)
	return hue, low, span
}

func normalize() {
	begin("normalize", "(v []float32, mean, inverse *[3]float32)", "normalizeSIMD is normalizeGeneric for a multiple of eight pixels.")
	byPixel := func(parameter string) [3]VecVirtual {
		at := Mem{Base: integer(parameter)}
		rgb := [3]VecVirtual{broadcast(at), broadcast(at.Offset(4)), broadcast(at.Offset(8))}
		return [3]VecVirtual{braid(rgb, 0), braid(rgb, 1), braid(rgb, 2)}
	}
	mean, inverse := byPixel("mean"), byPixel("inverse")
	wholeOf("v", 3*lanes, []string{"v"}, []int{4}, func(at []Mem) {
		for i := range mean {
			x, m := YMM(), at[0].Offset(4*lanes*i)
			VMOVUPS(m, x)
			VSUBPS(mean[i], x, x)
			VMULPS(inverse[i], x, x)
			VMOVUPS(x, m)
		}
	})
	end()
}

func combineRows() {
	begin("combineRows", "(out, src []float32, stride int, weights []float32)", "combineRowsSIMD is combineRowsGeneric for a multiple of eight values.")
	stride, weights, rows := bytes("stride"), pointer("weights"), length("weights")
	wholeOf("out", lanes, []string{"out", "src"}, []int{4, 4}, func(at []Mem) {
		sum, row, k := broadcast(Mem{Base: weights}), GP64(), GP64()
		VMULPS(at[1], sum, sum)
		LEAQ(at[1], row)
		XORQ(k, k)
		JMP(LabelRef("next"))
		Label("row")
		product := broadcast(Mem{Base: weights, Index: k, Scale: 4})
		VMULPS(Mem{Base: row}, product, product)
		VADDPS(product, sum, sum)
		Label("next")
		ADDQ(stride, row)
		INCQ(k)
		CMPQ(k, rows)
		JLT(LabelRef("row"))
		VMOVUPS(sum, at[0])
	})
	end()
}

func resampleRow() {
	begin("resampleRow", "(out []float32, src []uint8, first, weights []int32, taps int)",
		"resampleRowSIMD is resampleRowGeneric. It may read one byte behind src.")
	src, weights, taps := pointer("src"), pointer("weights"), integer("taps")
	wholeOf("first", 1, []string{"out", "first"}, []int{12, 4}, func(at []Mem) {
		sum, pixel, weight, from, left := XMM(), XMM(), XMM(), GP64(), GP64()
		MOVLQSX(at[1], from)
		LEAQ(Mem{Base: from, Index: from, Scale: 2}, from)
		MOVQ(taps, left)
		VMOVDQU(table(1<<21), sum)
		Label("tap")
		VPMOVZXBD(Mem{Base: src, Index: from, Scale: 1}, pixel)
		VPBROADCASTD(Mem{Base: weights}, weight)
		VPMULLD(weight, pixel, pixel)
		VPADDD(pixel, sum, sum)
		ADDQ(U32(3), from)
		ADDQ(U32(4), weights)
		DECQ(left)
		JNZ(LabelRef("tap"))
		VPSRAD(U8(22), sum, sum)
		VPMAXSD(table(0), sum, sum)
		VPMINSD(table(255), sum, sum)
		VCVTDQ2PS(sum, sum)
		VDIVPS(eight(255), sum, sum)
		VMOVQ(sum, at[0])
		VPEXTRD(U8(2), sum, at[0].Offset(8))
	})
	end()
}

// resampleFour has five taps of a pixel in a register, with their channels in turn. Masks keep all loads within the taps.
func resampleFour() {
	const together, chunk = 4, 5 // pixels, and taps of each
	begin("resampleRow", "(out []float32, src []uint8, first, weights []int32, taps int)", "resampleRowAVX512 is resampleRowGeneric for a multiple of four pixels.")
	indices := func(name string, of func(lane int) int) VecVirtual {
		m := GLOBL(name, RODATA|NOPTR)
		for i := range lanes {
			DATA(4*i, U32(of(i)))
		}
		return result(VMOVDQU32, m)
	}
	spread := indices("tapOfLane", func(i int) int { return i / 3 })
	var ofTap [chunk]VecVirtual // These take one tap's channels from two registers, and repeat them.
	for k := range ofTap {
		ofTap[k] = indices(fmt.Sprint("lanesOfTap", k), func(i int) int { return i/3%2*lanes + 3*k + i%3 })
	}
	firstLanes := func(n int) Register {
		count := GP64()
		MOVQ(U32(n), count)
		return few(count).mask
	}
	src, weights, step := pointer("src"), pointer("weights"), bytes("taps")
	firstPair, values, half, least, most := firstLanes(6), firstLanes(3*together), result(VPBROADCASTD, table(1<<21)), zero(), constant(255)
	wholeOf("first", together, []string{"out", "first"}, []int{12, 4}, func(at []Mem) {
		var sums [together]VecVirtual
		var from [together]Register
		for p := range sums {
			sums[p], from[p] = zero(), GP64()
			MOVLQSX(at[1].Offset(4*p), from[p])
			LEAQ(Mem{Base: from[p], Index: from[p], Scale: 2}, from[p])
			ADDQ(src, from[p])
		}
		left := integer("taps")
		Label("taps")
		n := GP64()
		MOVQ(U32(chunk), n)
		CMPQ(left, n)
		CMOVQLT(left, n)
		taps := few(n).mask
		row := GP64()
		MOVQ(weights, row)
		LEAQ(Mem{Base: weights, Index: n, Scale: 4}, weights)
		LEAQ(Mem{Base: n, Index: n, Scale: 2}, n)
		channels := few(n).mask
		for p, sum := range sums {
			weight, pixels := vector(), vector()
			VMOVDQU32_Z(Mem{Base: row}, taps, weight)
			VPMOVZXBD_Z(Mem{Base: from[p]}, channels, pixels)
			VPADDD(result(VPMULLD, result(VPERMD, weight, spread), pixels), sum, sum)
			ADDQ(step, row)
			ADDQ(n, from[p])
		}
		SUBQ(U32(chunk), left)
		JGT(LabelRef("taps"))
		ADDQ(step, weights)
		LEAQ(Mem{Base: weights, Index: step, Scale: 2}, weights)

		pair := func(a, b VecVirtual) (sum Op) {
			sum = half
			for _, order := range ofTap {
				v := result(VMOVDQA32, order)
				VPERMI2D(b, a, v)
				sum = plus(sum, v)
			}
			return sum
		}
		v := result(VPBLENDMD, pair(sums[0], sums[1]), pair(sums[2], sums[3]), firstPair)
		v = result(VMINPS, most, result(VCVTDQ2PS, result(VPMAXSD, least, result(VPSRAD, U8(22), v))))
		VMOVUPS(result(VDIVPS, most, v), values, at[0])
	})
	end()
}

func halveRows() {
	begin("halveRows", "(out, upper, lower []float32)", "halveRowsSIMD is halveRowsGeneric for three channels. It reads and writes one value behind each slice.")
	quarter := XMM()
	VMOVUPS(eight(0.25), quarter)
	wholeOf("out", 3, []string{"out", "upper", "lower"}, []int{4, 8, 8}, func(at []Mem) {
		sum := XMM()
		VMOVUPS(at[1], sum)
		for _, pixel := range []Mem{at[1].Offset(12), at[2], at[2].Offset(12)} {
			VADDPS(pixel, sum, sum)
		}
		VMULPS(quarter, sum, sum)
		VMOVUPS(sum, at[0])
	})
	end()
}
