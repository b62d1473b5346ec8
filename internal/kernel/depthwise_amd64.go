//go:build amd64 && !noasm

package kernel

// tiled reports whether the geometry allows tiles.
func (d *frozenDepthwise) tiled() bool {
	return chosen != generic && d.R == 3 && d.S == 3 && d.Stride <= 2 && d.Pad+d.PadEnd <= 1 && d.outCols >= 4 && d.shift != nil
}

// tiles computes a row y from a span of the rows of x, a few neighbouring pixels at a time: each input is loaded once for all of them, memory is
// read in its order, and each output is written once. The bits are those of runs.
func (d *frozenDepthwise) tiles(in, tap, taps int, x, y []float32) {
	tile, pixels := depthwiseTileAVX2, 4
	if chosen == avx512 {
		tile = depthwiseTileAVX512
	}
	if d.outCols%7 == 0 || d.outCols > 32 {
		pixels = 7
	}
	for j := 0; j < d.outCols; j += pixels {
		j := min(j, d.outCols-pixels) // the last tile may overlap the one before it
		left := j*d.Stride - d.Pad
		tile(pixels, d.Stride, taps, d.C, x, (in*d.W+left)*d.C, d.W*d.C, left < 0, left+(pixels-1)*d.Stride+d.S > d.W,
			d.w[tap*d.S*d.C:], d.shift, y[j*d.C:], uint8(d.act))
	}
}
