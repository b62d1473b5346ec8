//go:build (amd64 || arm64) && !noasm

package kernel

// What is here gives the same bits in assembly and in plain Go. The assembly takes whole registers, and the plain code what is left.

func toFixed16(dst []int16, after, src, before []float32, scale, unit float64, limit int16) (saturated int) {
	n := 0
	if chosen != generic {
		n = len(src) &^ 3
		saturated = toFixed16SIMD(dst[:n], after[:n], src[:n], before[:n], scale, unit, int32(limit))
	}
	return saturated + toFixed16Generic(dst[n:], after[n:], src[n:], before[n:], scale, unit, limit)
}

func addFixed16(dst, src []int16) (overflow bool) {
	n := 0
	if chosen != generic {
		n = len(src) &^ 15
		overflow = addFixed16SIMD(dst[:n], src[:n]) != 0
	}
	return addFixed16Generic(dst[n:], src[n:]) || overflow
}

func fromFixed16(dst []float32, src []int16, scale float64) {
	n := 0
	if chosen != generic {
		n = len(src) &^ 3
		fromFixed16SIMD(dst[:n], src[:n], scale)
	}
	fromFixed16Generic(dst[n:], src[n:], scale)
}

func countProducts(rows int, a []float64, lda int, weights, b []float64, ldb int, scale float64, sums []int64) {
	n := 0
	if chosen != generic {
		n = len(sums) &^ 3
		countProductsSIMD(rows, a, lda, weights, b, ldb, scale, sums[:n])
	}
	if n < len(sums) {
		countProductsGeneric(rows, a, lda, weights[min(n, len(weights)):], b[n:], ldb, scale, sums[n:])
	}
}

// multiply64 has assembly for a right matrix that stays in the nearest cache, which it reads down its columns.
func multiply64(rows, m, c int, a, b, y []float64) {
	const cached = 4096
	if chosen == generic || rows*m*c == 0 || c%8 != 0 || m*c > cached {
		multiply64Generic(rows, m, c, a, b, y)
		return
	}
	multiply64SIMD(rows, m, c, a, b, y)
}

func divideRows(c int, x, divisors, y []float64) {
	if chosen == generic || c*len(divisors) == 0 || c%4 != 0 {
		divideRowsGeneric(c, x, divisors, y)
		return
	}
	divideRowsSIMD(c, x, divisors, y)
}

func computeScores(scores []int32, rows []int8, v []int16) {
	if chosen == generic {
		computeScoresGeneric(scores, rows, v)
		return
	}
	computeScoresSIMD(scores, rows, v)
}

func fromHalf(dst []float32, src []byte) {
	n := 0
	if chosen != generic {
		n = len(dst) &^ 7
		fromHalfSIMD(dst[:n], src[:2*n])
	}
	fromHalfGeneric(dst[n:], src[2*n:])
}

func logs(dst, src []float64, floor, logFloor float64) {
	n := 0
	if chosen != generic {
		n = len(src) &^ 3
		logsSIMD(dst[:n], src[:n], floor, logFloor)
	}
	logsGeneric(dst[n:], src[n:], floor, logFloor)
}

func exps(dst, src []float64) {
	n := 0
	if chosen != generic {
		n = len(src) &^ 3
		expsSIMD(dst[:n], src[:n])
	}
	expsGeneric(dst[n:], src[n:])
}

func adamW(p, g, m, v []float32, f *AdamW) {
	n := 0
	if chosen != generic {
		n = len(p) &^ 7
		adamWSIMD(p[:n], g, m, v, &f.Beta1)
	}
	adamWGeneric(p[n:], g[n:], m[n:], v[n:], f)
}

func momentum(p, g, v []float32, f *Momentum) {
	n := 0
	if chosen != generic {
		n = len(p) &^ 7
		momentumSIMD(p[:n], g, v, &f.Decay, f.Nesterov)
	}
	momentumGeneric(p[n:], g[n:], v[n:], f)
}

func brighten(v []float32, factor float32) {
	n := 0
	if chosen != generic {
		n = len(v) &^ 7
		brightenSIMD(v[:n], factor)
	}
	brightenGeneric(v[n:], factor)
}

func contrast(v []float32, mean, share float32) {
	n := 0
	if chosen != generic {
		n = len(v) &^ 7
		contrastSIMD(v[:n], mean, share)
	}
	contrastGeneric(v[n:], mean, share)
}

func saturate(v []float32, share float32) {
	n := 0
	if chosen != generic {
		n = len(v) / 24 * 24
		saturateSIMD(v[:n], share)
	}
	saturateGeneric(v[n:], share)
}

func turnHue(v []float32, sixths float64) {
	n := 0
	if chosen != generic {
		n = len(v) / 24 * 24
		turnHueSIMD(v[:n], sixths)
	}
	turnHueGeneric(v[n:], sixths)
}

func normalize(v []float32, mean, inverse *[3]float32) {
	n := 0
	if chosen != generic {
		n = len(v) / 24 * 24
		normalizeSIMD(v[:n], mean, inverse)
	}
	normalizeGeneric(v[n:], mean, inverse)
}

func combineRows(out, src []float32, stride int, weights []float32) {
	n := 0
	if chosen != generic {
		n = len(out) &^ 7
		combineRowsSIMD(out[:n], src, stride, weights)
	}
	combineRowsGeneric(out[n:], src[n:], stride, weights)
}

func resampleRow(out []float32, src []uint8, first, weights []int32, taps int) {
	if n := len(first) &^ 3; chosen == avx512 && taps > 2 { // Two taps are faster one pixel at a time.
		resampleRowAVX512(out, src, first[:n], weights, taps)
		resampleRowGeneric(out[3*n:], src, first[n:], weights[n*taps:], taps)
		return
	}
	if chosen == generic || cap(src) == len(src) { // only an image's last row has no byte behind it
		resampleRowGeneric(out, src, first, weights, taps)
		return
	}
	resampleRowSIMD(out, src, first, weights, taps)
}

func halveRows(out, upper, lower []float32, channels int) {
	n := 0
	if chosen != generic && channels == 3 {
		n = len(out) - 3
		halveRowsSIMD(out[:n], upper, lower)
	}
	halveRowsGeneric(out[n:], upper[2*n:], lower[2*n:], channels)
}

func inverseDCT(block *[64]int32, dst []uint8, stride int) {
	if chosen == generic {
		inverseDCTGeneric(block, dst, stride)
		return
	}
	inverseDCTSIMD(block, dst, stride)
}

func doubleChroma(out, near, far []uint8) {
	n := 0
	if chosen != generic {
		n = (len(near) - 1) &^ 15
		doubleChromaSIMD(out, near[:n], far)
	}
	doubleChromaGeneric(out[2*n:], near[n:], far[n:])
}

func fromYCbCr(dst, luma, cb, cr []uint8) {
	n := 0
	if chosen != generic {
		n = len(luma) &^ 7
		fromYCbCrSIMD(dst, luma[:n], cb, cr)
	}
	fromYCbCrGeneric(dst[3*n:], luma[n:], cb[n:], cr[n:])
}

func interpolate(dst, near, far []float32) {
	if chosen == generic {
		interpolateGeneric(dst, near, far)
		return
	}
	interpolateSIMD(dst, near, far)
}

func collect(dst, before, first, second, after []float32) {
	if chosen == generic {
		collectGeneric(dst, before, first, second, after)
		return
	}
	collectSIMD(dst, before, first, second, after)
}

func rescale(x, scale, shift, y []float32) {
	if chosen == generic {
		rescaleGeneric(x, scale, shift, y)
		return
	}
	rescaleSIMD(x, scale, shift, y)
}

func prelu(x, slopes, y []float32) {
	if chosen == generic {
		preluGeneric(x, slopes, y)
		return
	}
	preluSIMD(x, slopes, y)
}
