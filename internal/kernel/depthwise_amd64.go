//go:build amd64 && !noasm

package kernel

// depthwiseTiles is DepthwiseForwardThen of a filter of 3 x 3, by a few neighbouring pixels at a time: each input is loaded once for all of
// them, memory is read in its order, and each output is written once. The bits are those of runs.
type depthwiseTiles struct {
	Conv
	x, w, shift, y []float32
	act            Activation
}

// tiled computes the convolution if its geometry allows.
func (g Conv) tiled(x, w, shift []float32, act Activation, y []float32, ws *Workspace) bool {
	oh, ow := g.Out()
	if chosen == generic || g.R != 3 || g.S != 3 || g.Stride > 2 || g.Pad+g.PadEnd > 1 || ow < 4 || shift == nil {
		return false
	}
	ws.depthwiseTiles = depthwiseTiles{g, x, w, shift, y, act}
	ws.divide(&ws.depthwiseTiles, g.N*oh, g.N*oh*ow*9*g.C)
	ws.depthwiseTiles = depthwiseTiles{}
	return true
}

func (d *depthwiseTiles) part(i int, ws *Workspace) {
	oh, ow := d.Out()
	tile, pixels := depthwiseTileAVX2, 4
	if chosen == avx512 {
		tile = depthwiseTileAVX512
	}
	if ow%7 == 0 || ow > 32 {
		pixels = 7
	}
	rows := forwardAxis(d.H, d.R, d.Stride, d.Pad)
	for o, to := share(d.N*oh, 1, i, ws.abreast); o < to; o++ {
		in, tap, taps := rows.span(o % oh)
		first := (o/oh*d.H + in) * d.W
		for j := 0; j < ow; j += pixels {
			j := min(j, ow-pixels) // the last tile may overlap the one before it
			left := j*d.Stride - d.Pad
			tile(pixels, d.Stride, taps, d.C, d.x, (first+left)*d.C, d.W*d.C, left < 0, left+(pixels-1)*d.Stride+d.S > d.W,
				d.w[tap*d.S*d.C:], d.shift, d.y[(o*ow+j)*d.C:], uint8(d.act))
		}
	}
}
