//go:build (!amd64 && !arm64) || noasm

package kernel

// What amd64 and arm64 have in assembly.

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
