//go:build (!amd64 && !arm64) || noasm

package kernel

// whyNot says why an implementation cannot run.
var whyNot = map[string]string{
	avx2:   "this program was built without assembly",
	neon:   "this program was built without assembly",
	avx512: "this program was built without assembly",
}

func implementations() []string { return []string{generic} }

// productPanels is how many panels of the right matrix multiplyRows and multiplyColumns are given at most.
func productPanels() int { return 1 }

// Tiles of depthwise convolutions and products of a single row need assembly.

func (*frozenDepthwise) tiled() bool { return false }

func (*frozenDepthwise) tiles(_, _, _ int, _, _ []float32) {}

func (*lattice) lastRow(_ block, _, _ int, _, _ []float32, _ follow, _ []float32, _ int, _ *Workspace) int {
	return 0
}

func sparseRow(row []element, x []float32, ld int, y []float32) { sparseRowGeneric(row, x, ld, y) }

func transpose(depth int, x []float32, ld int, y []float32) {
	transposeGeneric(depth, x, ld, y)
}

func winogradInput(
	c int, x []float32, row int, zero []float32, pixels []int, v []float32, step int, scratch []float32,
) {
	winogradInputGeneric(c, x, row, zero, pixels, v, step, scratch)
}

func winogradOutput(
	k int, m []float32, step int, shift, old, y []float32, row int, act Activation, scratch []float32,
) {
	winogradOutputGeneric(k, m, step, shift, old, y, row, act, scratch)
}

func winogradInput2(
	c int, x []float32, row int, zero []float32, pixels []int, v []float32, step int, scratch []float32,
) {
	winogradInput2Generic(c, x, row, zero, pixels, v, step, scratch)
}

func winogradOutput2(
	k int, m []float32, step int, shift, old, y []float32, row int, act Activation, scratch []float32,
) {
	winogradOutput2Generic(k, m, step, shift, old, y, row, act, scratch)
}

func depthwiseRun(
	rows, cols, c, count int, x []float32, x0, xRow, xStep int, w []float32, w0, wRow, wCol int, y []float32,
	yStep int, accumulate bool,
) {
	depthwiseRunGeneric(rows, cols, c, count, x, x0, xRow, xStep, w, w0, wRow, wCol, y, yStep, accumulate)
}

func depthwiseSums(rows, cols, c, count int, x []float32, x0, xRow, xStep int, dy, dw []float32, w0, wRow int) {
	depthwiseSumsGeneric(rows, cols, c, count, x, x0, xRow, xStep, dy, dw, w0, wRow)
}

func touch([]float32) {}

func stream(x, y []float32) { streamGeneric(x, y) }

// bandWidth is how many of c channels a band has next to each other.
func bandWidth(int) int { return bandLanes }

func normBand(cols, n, stride int, x []float32, s []strip, act Activation, y []float32, block int) {
	normBandGeneric(cols, n, stride, x, s, act, y, block)
}

func normBackwardBand(cols, n, stride int, x, dz []float32, s []strip, y []float32, block int) {
	normBackwardBandGeneric(cols, n, stride, x, dz, s, y, block)
}

func depthwiseBandSpread(
	blocks, rows, cols int, x []float32, table []int, block int, w, y []float32, yRow, yCol int, _, _ []float32,
) {
	depthwiseBandSpreadGeneric(blocks, rows, cols, x, table, block, w, y, yRow, yCol)
}

func activate(act Activation, x, y []float32) {
	activateGeneric(act, x, y)
}

func activateBackward(act Activation, x, dy, dx []float32) {
	activateBackwardGeneric(act, x, dy, dx)
}

func normSums(rows, n, stride int, x []float32, s []strip) {
	normSumsGeneric(rows, n, stride, x, s)
}

func normApply(rows, n, stride int, x []float32, s []strip, act Activation, y []float32) {
	normApplyGeneric(rows, n, stride, x, s, act, y)
}

func normBackwardSums(rows, n, stride int, x, dy []float32, s []strip, act Activation, dz []float32) {
	normBackwardSumsGeneric(rows, n, stride, x, dy, s, act, dz)
}

func normBackwardApply(rows, n, stride int, x, dz []float32, s []strip, dx []float32) {
	normBackwardApplyGeneric(rows, n, stride, x, dz, s, dx)
}

func add(x, y, z []float32) {
	addGeneric(x, y, z)
}

func multiply(x, y, z []float32) {
	multiplyGeneric(x, y, z)
}

func maximum(x, y []float32) {
	maximumGeneric(x, y)
}

func maximumAt(pixel int32, x, y []float32, at []int32) {
	maximumAtGeneric(pixel, x, y, at)
}

func sumRows(rows, n, stride int, x []float32, sums *[sumsWidth]float64) {
	sumRowsGeneric(rows, n, stride, x, sums)
}

func dotRows(rows, n, stride int, x, y []float32, sums *[sumsWidth]float64) {
	dotRowsGeneric(rows, n, stride, x, y, sums)
}

func toFixed32(dst []int32, src []float32, scale float64, limit int32) (saturated int) {
	return toFixed32Generic(dst, src, scale, limit)
}

func addFixed32(dst, src []int32) {
	addFixed32Generic(dst, src)
}

func fromFixed32(dst []float32, src []int32, scale float64) {
	fromFixed32Generic(dst, src, scale)
}

func toFixed16(dst []int16, after, src, before []float32, scale, unit float64, limit int16) (saturated int) {
	return toFixed16Generic(dst, after, src, before, scale, unit, limit)
}

func addFixed16(dst, src []int16) (overflow bool) {
	return addFixed16Generic(dst, src)
}

func fromFixed16(dst []float32, src []int16, scale float64) {
	fromFixed16Generic(dst, src, scale)
}

func countProducts(rows int, a []float64, lda int, weights, b []float64, ldb int, scale float64, sums []int64) {
	countProductsGeneric(rows, a, lda, weights, b, ldb, scale, sums)
}

func multiply64(rows, m, c int, a, b, y []float64) { multiply64Generic(rows, m, c, a, b, y) }

func divideRows(c int, x, divisors, y []float64) { divideRowsGeneric(c, x, divisors, y) }

func computeScores(scores []int32, rows []int8, v []int16) { computeScoresGeneric(scores, rows, v) }

func fromHalf(dst []float32, src []byte) { fromHalfGeneric(dst, src) }

func logs(dst, src []float64, floor, logFloor float64) { logsGeneric(dst, src, floor, logFloor) }

func exps(dst, src []float64) { expsGeneric(dst, src) }

func adamW(p, g, m, v []float32, f *AdamW) { adamWGeneric(p, g, m, v, f) }

func momentum(p, g, v []float32, f *Momentum) { momentumGeneric(p, g, v, f) }

func brighten(v []float32, factor float32) { brightenGeneric(v, factor) }

func contrast(v []float32, mean, share float32) { contrastGeneric(v, mean, share) }

func saturate(v []float32, share float32) { saturateGeneric(v, share) }

func turnHue(v []float32, sixths float64) { turnHueGeneric(v, sixths) }

func normalize(v []float32, mean, inverse *[3]float32) { normalizeGeneric(v, mean, inverse) }

func combineRows(out, src []float32, stride int, weights []float32) {
	combineRowsGeneric(out, src, stride, weights)
}

func resampleRow(out []float32, src []uint8, first, weights []int32, taps int) {
	resampleRowGeneric(out, src, first, weights, taps)
}

func halveRows(out, upper, lower []float32, channels int) {
	halveRowsGeneric(out, upper, lower, channels)
}

func inverseDCT(block *[64]int32, dst []uint8, stride int) { inverseDCTGeneric(block, dst, stride) }

func doubleChroma(out, near, far []uint8) { doubleChromaGeneric(out, near, far) }

func fromYCbCr(dst, luma, cb, cr []uint8) { fromYCbCrGeneric(dst, luma, cb, cr) }

func largestFixed32(x []int32) uint32 { return largestFixed32Generic(x) }

func sumSquares(x []float32, sums *[4]float64) { sumSquaresGeneric(x, sums) }

func copyPanels(rows, panels int, x []float32, ld int, y []float32, beside int) {
	copyPanelsGeneric(rows, panels, x, ld, y, beside)
}

func normPlanes(e extent, s []strip, act Activation, x, y planes, sums []float32) {
	normPlanesGeneric(e, s, act, x, y, sums)
}

func dotPlanes(e extent, s []strip, act Activation, x, y planes, sums []float32) {
	dotPlanesGeneric(e, s, act, x, y, sums)
}

func normBackwardPlanes(e extent, s []strip, act Activation, x, dy, dx planes, factor, addend, sums, products []float32) {
	normBackwardPlanesGeneric(e, s, act, x, dy, dx, factor, addend, sums, products)
}

func multiplyMatrix(_, _ int, _ []float32, _ int, _, _, _, _ []float32, _, _ int, _ Activation, _ []float32) int {
	return 0
}

func multiplyTransposed(_, _ int, _ []float32, _ int, _ []int, _ []float32, _, _, _ int, _, _, _ []float32, _ []int, _ []float32) bool {
	return false
}

func interpolate(dst, near, far []float32) {
	interpolateGeneric(dst, near, far)
}

func collect(dst, before, first, second, after []float32) {
	collectGeneric(dst, before, first, second, after)
}

func multiplyRows(
	tiles, taps, depth int, x, zero []float32, offsets []int, panel, shift, old, y, waste []float32, outputs []int,
	cols int, act Activation, _ []float32,
) {
	multiplyRowsGeneric(tiles, taps, depth, x, zero, offsets, panel, shift, old, y, waste, outputs, cols, act)
}

func multiplyColumns(
	tiles int, x, zero []float32, offsets, starts []int, panel []float32, ld, _, cols int, old, y, waste []float32,
	outputs []int, _ []float32,
) {
	multiplyColumnsGeneric(tiles, x, zero, offsets, starts, panel, ld, cols, old, y, waste, outputs)
}

func depthwiseBand(
	size, blocks, rows, cols int, x []float32, table []int, block, step int, w, y []float32, yRow, yCol int, _, _ []float32,
) {
	depthwiseBandGeneric(size, blocks, rows, cols, x, table, block, step, w, y, yRow, yCol)
}

func depthwiseBandSums(
	size, blocks, rows, cols int, x []float32, table []int, block, step int, dy []float32, dyTable []int, dyBlock int,
	sums, _ []float32,
) {
	depthwiseBandSumsGeneric(size, blocks, rows, cols, x, table, block, step, dy, dyTable, dyBlock, sums)
}

func rescale(x, scale, shift, y []float32) { rescaleGeneric(x, scale, shift, y) }

func prelu(x, slopes, y []float32) { preluGeneric(x, slopes, y) }

func groupTile(taps []int, pixels *[narrow]int, x, w, shift, y []float32) {
	groupTileGeneric(taps, pixels, x, w, shift, y)
}
