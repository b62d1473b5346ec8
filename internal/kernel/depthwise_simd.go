//go:build (amd64 || arm64) && !noasm

package kernel

// tiled reports whether the geometry allows tiles.
func (d *frozenDepthwise) tiled() bool {
	if chosen == generic || d.R != d.S || d.Stride > 2 || d.outCols < 4 || d.shift == nil {
		return false
	}
	return d.R == 3 && d.Pad+d.PadEnd <= 1 || d.R == 5 && d.Pad == 2 && d.PadEnd == 0
}

// tiles computes a row y from a span of the rows of x, a few neighbouring pixels at a time: each input is loaded once for all of them, memory is
// read in its order, and each output is written once. The bits are those of runs.
func (d *frozenDepthwise) tiles(in, tap, taps int, x, y []float32) {
	tile, pixels := depthwiseTileSIMD, 4
	if chosen == avx512 {
		tile = depthwiseTileAVX512
	}
	if d.outCols%7 == 0 || d.outCols > 16 {
		pixels = 7
	} else if d.outCols == 5 && d.S == 5 && d.Stride == 1 { // A second tile would begin in the padding.
		pixels = 5
	}
	span := (pixels-1)*d.Stride + d.S
	for j := 0; j < d.outCols; {
		j = min(j, d.outCols-pixels) // the last tile may overlap the one before it
		left, count := j*d.Stride-d.Pad, 1
		if left >= 0 { // as many as have no padding
			count = max((d.W-left-span)/(pixels*d.Stride)+1, 1)
		}
		tile(count, pixels, d.S, d.Stride, max(-left, 0), taps, d.W-left, d.C, x, (in*d.W+left)*d.C, d.W*d.C, d.w[tap*d.S*d.C:], d.shift, y[j*d.C:], uint8(d.act))
		j += count * pixels
	}
}
