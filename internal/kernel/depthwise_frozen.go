package kernel

// DepthwiseForwardThen convolves each channel of x [N, H, W, C] with its own filter w [R, S, C],
// followed by y = act(y + shift), with shift [C] or nil, before y
// leaves the nearest cache.
func DepthwiseForwardThen(g Conv, x, w, shift []float32, act Activation, y []float32, ws *Workspace) {
	const function = "DepthwiseForwardThen"
	g.checkDepthwise(function, "x", "w", "y", x, w, y)
	Epilogue{Shift: shift, Act: act}.check(function, g.C, 0)
	d := &ws.depthwiseRows
	*d = depthwiseRows{g.frozenDepthwise(w, shift, act, ws), x, y}
	ws.divide(d, g.N*d.outRows, g.N*d.outRows*d.outCols*g.C*elementwise)
	*d = depthwiseRows{}
}

// depthwiseRows gives each goroutine a share of the rows of all images.
type depthwiseRows struct {
	frozenDepthwise
	x, y []float32
}

func (d *depthwiseRows) part(i int, ws *Workspace) {
	for o, to := share(d.N*d.outRows, 1, i, ws.abreast); o < to; o++ {
		d.row(o%d.outRows, d.x[o/d.outRows*d.H*d.W*d.C:], 0, d.y[o*d.outCols*d.C:])
	}
}

// frozenDepthwise is a depthwise convolution with its shift and activation.
type frozenDepthwise struct {
	Conv
	plain            depthwise
	outRows, outCols int
	w, shift         []float32
	act              Activation

	// Where it is not computed in tiles.
	runs   []run
	strips []strip // the shift as a norm; nil: nothing follows the convolution
}

func (g Conv) frozenDepthwise(w, shift []float32, act Activation, ws *Workspace) frozenDepthwise {
	d := frozenDepthwise{Conv: g, plain: g.depthwise(), w: w, shift: shift, act: act}
	d.outRows, d.outCols = g.Out()
	if d.tiled() {
		return d
	}
	d.runs = d.plain.cols.split(d.outCols, ws)
	if shift == nil && act == Identity {
		return d
	}
	d.strips = grow(&ws.strips, (g.C+stripWidth-1)/stripWidth)
	clear(d.strips)
	for c := range g.C {
		s, i := of(d.strips, c)
		s.scale[i] = 1
		if shift != nil {
			s.shift[i] = shift[c]
		}
	}
	return d
}

// row computes row o of an image's output into y. x has the rows of its input from the first on.
func (d *frozenDepthwise) row(o int, x []float32, first int, y []float32) {
	in, tap, taps := d.plain.rows.span(o)
	y = y[:d.outCols*d.C]
	if d.tiled() {
		d.tiles(in-first, tap, taps, x, y)
		return
	}
	d.plain.row(d.runs, in-first, tap, taps, x, d.w, y)
	if d.strips != nil {
		normApply(d.outCols, d.C, d.C, y, d.strips, d.act, y)
	}
}
