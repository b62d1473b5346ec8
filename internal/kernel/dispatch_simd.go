//go:build (amd64 || arm64) && !noasm

package kernel

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/cpu"
)

//go:generate go -C _gen run . -out ../kernels_amd64.s -stubs ../kernels_simd.go -pkg kernel
//go:generate go -C _gen run . -neon ../kernels_arm64.s -pkg kernel

// whyNot says why an implementation cannot run.
var whyNot = map[string]string{
	avx2:   "the CPU has no AVX2 with FMA",
	neon:   "the CPU is not an arm64",
	avx512: "the CPU has no AVX-512 (F, BW, DQ, VL), or the operating system does not keep its registers",
}

// Assembly is given the address of a strip's first part, and finds the others behind it.
var (
	_ [5 * 4 * stripWidth]struct{}       = [unsafe.Offsetof(strip{}.sums)]struct{}{}
	_ [(5*4 + 2*8) * stripWidth]struct{} = [unsafe.Sizeof(strip{})]struct{}{}
)

// The same of an update's factors.
var (
	_ [7 * 4]struct{} = [unsafe.Offsetof(AdamW{}.Keep)]struct{}{}
	_ [3 * 4]struct{} = [unsafe.Offsetof(Momentum{}.Rate)]struct{}{}
)

// implementations lists what this CPU can run, the best first. For AVX-512, x/sys/cpu also checks that the operating
// system keeps its registers.
func implementations() []string {
	if arm {
		return []string{avx2, generic}
	}
	list := []string{generic}
	if x := &cpu.X86; x.HasAVX2 && x.HasFMA {
		list = append(list, avx2)
		if x.HasAVX512F && x.HasAVX512BW && x.HasAVX512DQ && x.HasAVX512VL && x.HasBMI2 {
			list = append(list, avx512)
		}
	}
	slices.Reverse(list)
	return list
}

// productPanels is how many panels of the right matrix multiplyRows and multiplyColumns are given at most.
func productPanels() int {
	if chosen == avx512 {
		return 2
	}
	return 1
}

// wideTiles reports whether AVX-512 does some columns of some tiles; AVX2 gives the same bits. For a panel or a tile alone registers of 512 bits
// gain nothing on Zen 4, where one is two halves.
func wideTiles(tiles, cols int) bool {
	return chosen == avx512 && (tiles > 1 && cols > tileCols || wholeRegisters && cols > tileCols/2)
}

// wholeRegisters reports whether a CPU with AVX-512 computes with 512 bits at once. No flag says so, but these distinguish Zen 4, which does not, from
// Intel's and from Zen 5.
var wholeRegisters = cpu.X86.HasAVXVNNI || !cpu.X86.HasAVX512BF16 || !cpu.X86.HasAVX512VBMI

// multiplyRows is multiplyRowsGeneric for the columns of a panel or, with AVX-512, of two.
func multiplyRows(
	tiles, taps, depth int, x, zero []float32, offsets []int, panel, shift, old, y, waste []float32, outputs []int,
	cols int, act Activation, ahead []float32,
) {
	if chosen == generic {
		multiplyRowsUnfused(tiles, taps, depth, x, zero, offsets, panel, shift, old, y, waste, outputs, cols, act)
		return
	}
	if wideTiles(tiles, cols) && !crowded(offsets) {
		multiplyRowsAVX512(tiles, taps, depth, x, zero, offsets, panel, shift, old, y, waste, outputs, cols, uint8(act), ahead)
		return
	}
	for j := 0; j < cols && tiles > 0; j += tileCols {
		multiplyRowsSIMD(tiles, taps, depth, x, zero, offsets, panel[j*taps*depth:], shift[j:], from(old, j), y[j:], waste, outputs,
			min(tileCols, cols-j), uint8(act), ahead)
	}
}

// multiplyMatrix is multiplyRows for some rows of a plain matrix. It returns how many it has done, from the first on.
func multiplyMatrix(rows, depth int, x []float32, ldx int, panel, shift, old, y []float32, ldy, cols int, act Activation, ahead []float32) int {
	pairs := rows / (2 * tileRows)
	if chosen != avx512 || pairs == 0 || !wholeRegisters && (cols <= tileCols || ldx%1024 == 0) { // see wideTiles and crowded
		return 0
	}
	multiplyMatrixAVX512(pairs, depth, x, ldx, panel, shift, old, y, ldy, cols, uint8(act), ahead)
	return pairs * 2 * tileRows
}

// crowded reports whether rows are such powers of two apart that all compete for the same eight places of the nearest cache,
// where those of one tile find place, and those of two do not. Whole registers gain more than that costs.
func crowded(offsets []int) bool {
	if wholeRegisters {
		return false
	}
	for i := 1; i < len(offsets); i++ {
		if from, to := offsets[i-1], offsets[i]; i%tileRows != 0 && from >= 0 && to >= 0 {
			return (to-from)%1024 == 0
		}
	}
	return false
}

// from is v[j:], or nil.
func from(v []float32, j int) []float32 {
	if v == nil {
		return nil
	}
	return v[j:]
}

// multiplyColumns is multiplyColumnsGeneric in the same way; a second panel is `beside` values behind the first.
func multiplyColumns(
	tiles int, x, zero []float32, offsets, starts []int, panel []float32, ld, beside, cols int, old, y, waste []float32,
	outputs []int, ahead []float32,
) {
	if chosen == generic {
		multiplyColumnsUnfused(tiles, x, zero, offsets, starts, panel, ld, cols, old, y, waste, outputs)
		return
	}
	if wideTiles(tiles, cols) {
		multiplyColumnsAVX512(tiles, x, offsets, starts, panel, ld, beside, cols, old, y, waste, outputs, ahead)
		return
	}
	for j := 0; j < cols; j += tileCols {
		multiplyColumnsSIMD(tiles, x, offsets, starts, panel[j/tileCols*beside:], ld, min(tileCols, cols-j), from(old, j), y[j:],
			waste, outputs, ahead)
	}
}

// multiplyTransposed is multiplyColumns for a plain matrix. It reports whether this CPU has a kernel for it.
func multiplyTransposed(
	tiles, depth int, x []float32, ldx int, starts []int, panel []float32, ld, beside, cols int, old, y, waste []float32, outputs []int, ahead []float32,
) bool {
	if !wideTiles(tiles, cols) {
		return false
	}
	multiplyTransposedAVX512(tiles, depth, x, ldx, starts, panel, ld, beside, cols, old, y, waste, outputs, ahead)
	return true
}

func sparseRow(row []element, x []float32, ld int, y []float32) {
	switch chosen {
	case avx512:
		sparseRowAVX512(&row[0].column, len(row), x, ld, y)
	case avx2:
		sparseRowSIMD(&row[0].column, len(row), x, ld, y)
	default:
		sparseRowGeneric(row, x, ld, y)
	}
}

func transpose(depth int, x []float32, ld int, y []float32) {
	if chosen == generic {
		transposeGeneric(depth, x, ld, y)
		return
	}
	transposeSIMD(depth, x, ld, y)
}

func winogradInput(
	c int, x []float32, row int, zero []float32, pixels []int, v []float32, step int, scratch []float32,
) {
	if chosen == generic {
		winogradInputGeneric(c, x, row, zero, pixels, v, step, scratch)
		return
	}
	if chosen == avx512 {
		winogradInputAVX512(c, x, row, zero, pixels, v, step, scratch)
		return
	}
	winogradInputSIMD(c, x, row, zero, pixels, v, step, scratch)
}

func winogradOutput(
	k int, m []float32, step int, shift, old, y []float32, row int, act Activation, scratch []float32,
) {
	if chosen == generic {
		winogradOutputGeneric(k, m, step, shift, old, y, row, act, scratch)
		return
	}
	if chosen == avx512 {
		winogradOutputAVX512(k, m, step, shift, old, y, row, uint8(act), scratch)
		return
	}
	winogradOutputSIMD(k, m, step, shift, old, y, row, uint8(act), scratch)
}

func winogradInput2(
	c int, x []float32, row int, zero []float32, pixels []int, v []float32, step int, scratch []float32,
) {
	if chosen == generic {
		winogradInput2Generic(c, x, row, zero, pixels, v, step, scratch)
		return
	}
	if chosen == avx512 {
		winogradInput2AVX512(c, x, row, zero, pixels, v, step, scratch)
		return
	}
	winogradInput2SIMD(c, x, row, zero, pixels, v, step, scratch)
}

func winogradOutput2(
	k int, m []float32, step int, shift, old, y []float32, row int, act Activation, scratch []float32,
) {
	if chosen == generic {
		winogradOutput2Generic(k, m, step, shift, old, y, row, act, scratch)
		return
	}
	if chosen == avx512 {
		winogradOutput2AVX512(k, m, step, shift, old, y, row, uint8(act), scratch)
		return
	}
	winogradOutput2SIMD(k, m, step, shift, old, y, row, uint8(act), scratch)
}

// fills reports whether the last register of 16 channels would be more than half full.
func fills(c int) bool { return (c-1)%16 >= 8 }

func depthwiseRun(
	rows, cols, c, count int, x []float32, x0, xRow, xStep int, w []float32, w0, wRow, wCol int, y []float32,
	yStep int, accumulate bool,
) {
	if chosen == generic {
		depthwiseRunGeneric(rows, cols, c, count, x, x0, xRow, xStep, w, w0, wRow, wCol, y, yStep, accumulate)
		return
	}
	if chosen == avx512 && fills(c) {
		depthwiseRunAVX512(rows, cols, c, count, x, x0, xRow, xStep, w, w0, wRow, wCol, y, yStep, accumulate)
		return
	}
	depthwiseRunSIMD(rows, cols, c, count, x, x0, xRow, xStep, w, w0, wRow, wCol, y, yStep, accumulate)
}

func depthwiseSums(rows, cols, c, count int, x []float32, x0, xRow, xStep int, dy, dw []float32, w0, wRow int) {
	if chosen == generic {
		depthwiseSumsGeneric(rows, cols, c, count, x, x0, xRow, xStep, dy, dw, w0, wRow)
		return
	}
	if chosen == avx512 && fills(c) {
		depthwiseSumsAVX512(rows, cols, c, count, x, x0, xRow, xStep, dy, dw, w0, wRow)
		return
	}
	depthwiseSumsSIMD(rows, cols, c, count, x, x0, xRow, xStep, dy, dw, w0, wRow)
}

func touch(x []float32) {
	if chosen != generic {
		touchSIMD(x)
	}
}

// stream copies x to y as streamGeneric says. Where y begins at an odd place it may stay in the caches.
func stream(x, y []float32) {
	if chosen == generic || uintptr(unsafe.Pointer(unsafe.SliceData(y)))%32 != 0 {
		streamGeneric(x, y)
		return
	}
	streamSIMD(x, y)
}

func activate(act Activation, x, y []float32) {
	if chosen == generic {
		activateGeneric(act, x, y)
		return
	}
	activateSIMD(uint8(act), x, y)
}

func activateBackward(act Activation, x, dy, dx []float32) {
	if chosen == generic {
		activateBackwardGeneric(act, x, dy, dx)
		return
	}
	activateBackwardSIMD(uint8(act), x, dy, dx)
}

func normSums(rows, n, stride int, x []float32, s []strip) {
	if chosen == generic {
		normSumsGeneric(rows, n, stride, x, s)
		return
	}
	if chosen == avx512 {
		normSumsAVX512(rows, n, stride, x, &s[0].mean[0])
		return
	}
	normSumsSIMD(rows, n, stride, x, &s[0].mean[0])
}

func normApply(rows, n, stride int, x []float32, s []strip, act Activation, y []float32) {
	if chosen == generic {
		normApplyGeneric(rows, n, stride, x, s, act, y)
		return
	}
	if chosen == avx512 {
		normApplyAVX512(rows, n, stride, x, &s[0].mean[0], uint8(act), y)
		return
	}
	normApplySIMD(rows, n, stride, x, &s[0].mean[0], uint8(act), y)
}

func normBackwardSums(rows, n, stride int, x, dy []float32, s []strip, act Activation, dz []float32) {
	if chosen == generic {
		normBackwardSumsGeneric(rows, n, stride, x, dy, s, act, dz)
		return
	}
	if chosen == avx512 {
		normBackwardSumsAVX512(rows, n, stride, x, dy, &s[0].mean[0], uint8(act), dz)
		return
	}
	normBackwardSumsSIMD(rows, n, stride, x, dy, &s[0].mean[0], uint8(act), dz)
}

func normBackwardApply(rows, n, stride int, x, dz []float32, s []strip, dx []float32) {
	if chosen == generic {
		normBackwardApplyGeneric(rows, n, stride, x, dz, s, dx)
		return
	}
	if chosen == avx512 {
		normBackwardApplyAVX512(rows, n, stride, x, dz, &s[0].mean[0], dx)
		return
	}
	normBackwardApplySIMD(rows, n, stride, x, dz, &s[0].mean[0], dx)
}

func add(x, y, z []float32) {
	if chosen == generic {
		addGeneric(x, y, z)
		return
	}
	addSIMD(x, y, z)
}

func multiply(x, y, z []float32) {
	if chosen == generic {
		multiplyGeneric(x, y, z)
		return
	}
	multiplySIMD(x, y, z)
}

func maximum(x, y []float32) {
	if chosen == generic {
		maximumGeneric(x, y)
		return
	}
	maximumSIMD(x, y)
}

func maximumAt(pixel int32, x, y []float32, at []int32) {
	if chosen == generic {
		maximumAtGeneric(pixel, x, y, at)
		return
	}
	maximumAtSIMD(pixel, x, y, at)
}

func sumRows(rows, n, stride int, x []float32, sums *[sumsWidth]float64) {
	if chosen == generic {
		sumRowsGeneric(rows, n, stride, x, sums)
		return
	}
	sumRowsSIMD(rows, n, stride, x, sums)
}

func dotRows(rows, n, stride int, x, y []float32, sums *[sumsWidth]float64) {
	if chosen == generic {
		dotRowsGeneric(rows, n, stride, x, y, sums)
		return
	}
	dotRowsSIMD(rows, n, stride, x, y, sums)
}

func toFixed32(dst []int32, src []float32, scale float64, limit int32) (saturated int) {
	if chosen == generic {
		return toFixed32Generic(dst, src, scale, limit)
	}
	if exactScale(scale) {
		roundScaledSIMD(dst, src, float32(scale))
		if largestFixed32(dst) <= uint32(limit) {
			return 0
		}
	}
	return toFixed32SIMD(dst, src, scale, limit)
}

// exactScale reports whether float32 multiplies by a power of two as well as float64 does, for the range of int32. It is twice as fast.
func exactScale(scale float64) bool { return scale >= 0x1p-90 && scale <= 0x1p90 }

func addFixed32(dst, src []int32) {
	if chosen == generic {
		addFixed32Generic(dst, src)
		return
	}
	addFixed32SIMD(dst, src)
}

func fromFixed32(dst []float32, src []int32, scale float64) {
	if chosen == generic {
		fromFixed32Generic(dst, src, scale)
		return
	}
	if exactScale(scale) {
		scaleIntegersSIMD(dst, src, float32(scale))
		return
	}
	fromFixed32SIMD(dst, src, scale)
}

func largestFixed32(x []int32) uint32 {
	if chosen == generic {
		return largestFixed32Generic(x)
	}
	var most [8]uint32
	largestFixed32SIMD(x, &most)
	return slices.Max(most[:])
}

func sumSquares(x []float32, sums *[4]float64) {
	if chosen == generic {
		sumSquaresGeneric(x, sums)
		return
	}
	sumSquaresSIMD(x, sums)
}

func copyPanels(rows, panels int, x []float32, ld int, y []float32, beside int) {
	if chosen == generic {
		copyPanelsGeneric(rows, panels, x, ld, y, beside)
		return
	}
	copyPanelsSIMD(rows, panels, x[:(rows-1)*ld+panels*tileCols], ld, y[:(panels-1)*beside+rows*tileCols], beside)
}

func groupTile(taps []int, pixels *[narrow]int, x, w, shift, y []float32) {
	if chosen == generic {
		groupTileGeneric(taps, pixels, x, w, shift, y)
		return
	}
	groupTileSIMD(taps, pixels, x, w, shift, y)
}
