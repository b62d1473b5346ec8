package kernel

import "fmt"

// winogradForm is a variant of Winograd's algorithm: tiles of reads x reads pixels are transformed to as many values,
// products of them at points give winogradStep x winogradStep outputs.
type winogradForm struct {
	reads  int
	filter [][3]float64 // F, which makes filters of 3 x 3 to values F w F^T
	points []winogradPoint
}

// winogradPoint is a product: it sums over rows x cols values of a tile, the first of which has a number, and over
// channels. Before it, other points have so many values.
type winogradPoint struct{ first, rows, cols, before int }

// winogradForms are the variants by stride.
//
// With stride 1 it is F(4x4, 3x3) of Lavin and Gray (2015), section 4.2: each value has a product of its own. F(8x8, 3x3) would
// save another 30% of the products on maps of 8 x 8 and more, at the price of larger errors.
//
// With stride 2 the filter's first and last row meet even pixels, and the one between odd pixels: that is F(4, 2) at the
// points 0, 1, -1, 2 and infinity and, for the odd pixels, F(4, 1) at those but the last, where it gives 0. Both go
// through the same output matrix, so they are summed as products: values are the even and the odd one of each point in
// turn. 16 outputs take 81 products for 144.
var winogradForms = [3]winogradForm{
	1: newWinogradForm(1, [][3]float64{
		{1. / 4, 0, 0},
		{-1. / 6, -1. / 6, -1. / 6},
		{-1. / 6, 1. / 6, -1. / 6},
		{1. / 24, 1. / 12, 1. / 6},
		{1. / 24, -1. / 12, 1. / 6},
		{0, 0, 1},
	}),
	2: newWinogradForm(2, [][3]float64{
		{1. / 2, 0, 0},
		{0, 1. / 2, 0},
		{-1. / 2, 0, -1. / 2},
		{0, -1. / 2, 0},
		{-1. / 6, 0, 1. / 6},
		{0, -1. / 6, 0},
		{1. / 6, 0, 1. / 3},
		{0, 1. / 6, 0},
		{0, 0, 1},
	}),
}

// newWinogradForm groups the values, which are as many across as the filter's matrix has rows, by points.
func newWinogradForm(stride int, filter [][3]float64) winogradForm {
	f := winogradForm{reads: len(filter), filter: filter}
	before := 0
	for i := 0; i < f.reads; i += stride {
		for j := 0; j < f.reads; j += stride {
			p := winogradPoint{i*f.reads + j, min(stride, f.reads-i), min(stride, f.reads-j), before}
			before += p.rows * p.cols
			f.points = append(f.points, p)
		}
	}
	return f
}

// transform computes F w F^T.
func (f *winogradForm) transform(w [3][3]float64, values []float32) {
	for i, a := range f.filter {
		var row [3]float64
		for s := range row {
			row[s] = float64(a[0]*w[0][s]) + float64(a[1]*w[1][s]) + float64(a[2]*w[2][s])
		}
		for j, b := range f.filter {
			values[i*f.reads+j] = float32(float64(b[0]*row[0]) + float64(b[1]*row[1]) + float64(b[2]*row[2]))
		}
	}
}

// eachFilter transforms the filters w [3, 3, C, K], one after the other.
func (f *winogradForm) eachFilter(g Conv, w []float32, keep func(c, k int, values []float32)) {
	values := make([]float32, f.reads*f.reads)
	for c := range g.C {
		for k := range g.K {
			var filter [3][3]float64
			for r := range filter {
				for s := range filter[r] {
					filter[r][s] = float64(w[((r*3+s)*g.C+c)*g.K+k])
				}
			}
			f.transform(filter, values)
			keep(c, k, values)
		}
	}
}

// Winograd reports whether Winograd's algorithm can compute a convolution: a filter of 3 x 3 and stride 1 or 2.
func (g Conv) Winograd() bool { return g.R == 3 && g.S == 3 && g.Stride <= 2 }

// What Winograd's algorithm costs besides its products, in products, as measured: the transforms of one channel of a tile
// in channels of the other side, and the reading of one transformed filter value from memory.
const (
	winogradTransform = 12
	winogradReading   = 16
)

// WinogradPays reports whether Winograd's algorithm can compute a convolution, and is expected to be faster than the
// direct one: with enough channels, a map of which tiles of 4 x 4 pixels do not waste too much, and enough tiles for the
// filter values, of which there are four or, with stride 2, nine times as many. g.N counts: it is the batch that will be
// run.
func (g Conv) WinogradPays() bool {
	if !g.Winograd() {
		return false
	}
	f := &winogradForms[g.Stride]
	oh, ow := g.Out()
	tiles := g.N * ((oh + winogradStep - 1) / winogradStep) * ((ow + winogradStep - 1) / winogradStep)
	values := f.reads * f.reads
	products := tiles * (values*g.C*g.K + winogradTransform*(values*g.C+len(f.points)*g.K))
	return products+(values-9)*winogradReading*g.C*g.K < g.N*oh*ow*9*g.C*g.K
}

// WinogradLen is how many values PackWinograd keeps.
func WinogradLen(g Conv) int {
	reads := winogradForms[g.Stride].reads
	return reads * reads * PackedLen(g.C, g.K)
}

// PackWinograd arranges the filters w [3, 3, C, K] of a convolution for Winograd's algorithm, which for 16 outputs takes
// 36 products at stride 1 and 81 at stride 2, where the direct one takes 144. They are transformed in float64. The
// relative error (root mean square) of its results to the direct ones is 1e-6 to 5e-6.
func PackWinograd(g Conv, w []float32) *Packed {
	g.check("PackWinograd")
	checkLen("PackWinograd", "w", len(w), g.R*g.S*g.C*g.K)
	if !g.Winograd() {
		panic(fmt.Sprintf("kernel: PackWinograd: it takes a filter of 3 x 3 and stride 1 or 2, not %+v", g))
	}
	f, one := &winogradForms[g.Stride], PackedLen(g.C, g.K)
	p := &Packed{k: g.R * g.S * g.C, n: g.K, panels: make([]float32, WinogradLen(g)), winograd: g.Stride}
	// A filter's values lie far apart in the panels and evict each other from the cache, so whole rows are gathered and then written.
	rows := make([][tileCols]float32, f.reads*f.reads)
	f.eachFilter(g, w, func(c, k int, values []float32) {
		column := k % tileCols
		for i, v := range values {
			rows[i][column] = v
		}
		if column < tileCols-1 && k < g.K-1 {
			return
		}
		for _, q := range f.points {
			for t := range q.rows * q.cols {
				row := k/tileCols*q.rows*q.cols*g.C + t*g.C + c
				copy(p.panels[q.before*one+row*tileCols:], rows[q.first+t/q.cols*f.reads+t%q.cols][:column+1])
			}
		}
	})
	return p
}

// winograd is a convolution by Winograd's algorithm: tiles of the input are transformed, multiplied with the filters
// point by point as matrices [tiles, C] [C, K] (of C for each value of the point), and transformed back.
type winograd struct {
	Conv
	*winogradForm
	kernels      winogradKernels
	oh, ow       int
	across, tile int // tiles of a row, and of an image
	// Values from one value of a tile to the next, and from one point to the next. One more cache line than the tiles
	// need keeps them apart in the cache, of which powers of two would use a small part.
	inStep, outStep int
	block           int // tiles that are multiplied at once
}

// winogradBlock is how many tiles are multiplied at once, of the smaller ones; the filters are read once for each. Other numbers,
// fewer columns at a time and huge pages for the filters gained nothing.
const winogradBlock = 16 * tileRows

func (g Conv) winograd() winograd {
	oh, ow := g.Out()
	across := (ow + winogradStep - 1) / winogradStep
	return winograd{
		Conv: g, winogradForm: &winogradForms[g.Stride], kernels: winogradFloat(g.Stride),
		oh: oh, ow: ow, across: across, tile: across * ((oh + winogradStep - 1) / winogradStep),
	}
}

// cut chooses blocks of nearly the same size, as many for each of some goroutines, and returns how many there are.
func (w *winograd) cut(goroutines int) int {
	tiles, most := w.N*w.tile, winogradBlock/w.Stride
	blocks := (tiles + most*goroutines - 1) / (most * goroutines) * goroutines
	w.block = ((tiles+blocks-1)/blocks + tileRows - 1) / tileRows * tileRows
	w.inStep, w.outStep = w.block*w.C+tileCols, w.block*w.K+tileCols
	return (tiles + w.block - 1) / w.block
}

func (w winograd) run(x, panels []float32, e follow, y []float32, ws *Workspace) {
	if w.N == 0 {
		return
	}
	if e.shift == nil {
		e.shift = ws.zero(w.K)
	}
	tiles := w.N * w.tile
	t, work := &ws.winograd, tiles*w.reads*w.reads*w.C*w.K
	*t = winogradTask{winograd: w, x: x, panels: panels, e: e, y: y}
	if w.C*w.K > 4*tiles*(w.C+w.K) && t.cut(1) == 1 { // reading the filters takes longest: goroutines divide them
		t.in, t.out = t.inputs(0, tiles, ws)
		ws.divide((*winogradPoints)(t), len(w.points), work)
		t.outputs(0, tiles, t.out, ws)
	} else {
		goroutines := 1 + ws.call((tiles-1)/tileRows, work)
		ws.together(t, t.cut(goroutines), goroutines)
	}
	ws.winograd = winogradTask{}
}

// winogradTask is such a convolution, by blocks of tiles.
type winogradTask struct {
	winograd
	x, panels, y []float32
	e            follow
	in, out      []float32 // of winogradPoints
}

func (w *winogradTask) part(i int, ws *Workspace) {
	from := i * w.block
	count := min(w.block, w.N*w.tile-from)
	in, out := w.inputs(from, count, ws)
	w.multiply(count, 0, len(w.points), in, w.panels, out, ws)
	w.outputs(from, count, out, ws)
}

// inputs transforms some tiles, and makes room for their products.
func (w *winogradTask) inputs(from, count int, ws *Workspace) (in, out []float32) {
	in = grow(&ws.transformed, w.reads*w.reads*w.inStep)
	for t := range count {
		w.input(from+t, w.x, in[t*w.C:], ws)
	}
	return in, grow(&ws.products, len(w.points)*w.outStep)
}

func (w *winogradTask) outputs(from, count int, out []float32, ws *Workspace) {
	for t := range count {
		w.output(from+t, out[t*w.K:], w.e, w.y, ws)
	}
}

// winogradPoints is the products of a single block, by points.
type winogradPoints winogradTask

func (w *winogradPoints) part(i int, ws *Workspace) {
	from, to := share(len(w.points), 1, i, ws.abreast)
	w.multiply(w.N*w.tile, from, to, w.in, w.panels, w.out, ws)
}

// place splits the number of a tile into its image and its first output pixel.
func (w *winograd) place(t int) (n, i, j int) {
	at := t % w.tile
	return t / w.tile, at / w.across * winogradStep, at % w.across * winogradStep
}

// scratch is what transforms keep meanwhile.
func (w *winograd) scratch(ws *Workspace) []float32 {
	return grow(&ws.scratch, w.reads*w.reads*tileCols)
}

// input transforms the pixels that a tile reads; those outside of the image are zeros.
func (w *winograd) input(t int, x, v []float32, ws *Workspace) {
	n, i, j := w.place(t)
	i, j = i*w.Stride-w.Pad, j*w.Stride-w.Pad
	image, pixels := x[n*w.H*w.W*w.C:][:w.H*w.W*w.C], []int(nil)
	if i >= 0 && j >= 0 && i+w.reads <= w.H && j+w.reads <= w.W {
		image = image[(i*w.W+j)*w.C:]
	} else {
		pixels = w.pixels(i, j, grow(&ws.pixels, w.reads*w.reads))
	}
	w.kernels.input(w.C, image, w.W*w.C, ws.zero(w.C), pixels, v, w.inStep, w.scratch(ws))
}

// pixels writes where the pixels of a tile are in an image, the first of which is (i, j): -1 outside.
func (w *winograd) pixels(i, j int, offsets []int) []int {
	for r := range w.reads {
		row := offsets[r*w.reads:][:w.reads]
		for s := range row {
			row[s] = -1
			if h, v := i+r, j+s; uint(h) < uint(w.H) && uint(v) < uint(w.W) {
				row[s] = (h*w.W + v) * w.C
			}
		}
	}
	return offsets
}

// multiply computes, for the points from..to, the product of count tiles with their filters, of which the next are fetched meanwhile.
func (w *winograd) multiply(count, from, to int, in, panels, out []float32, ws *Workspace) {
	tiles := (count + tileRows - 1) / tileRows
	outputs := grow(&ws.outputs, tiles*tileRows)
	for t := range outputs {
		outputs[t] = t * w.K
		if t >= count {
			outputs[t] = -1
		}
	}
	zero := ws.zero(max(w.C, w.K, maxPanels*tileCols))
	one, step := PackedLen(w.C, w.K), productPanels()*tileCols
	var rows, cols int
	for i := from; i < to; i++ {
		p := w.points[i]
		taps := p.rows * p.cols
		if p.rows != rows || p.cols != cols {
			rows, cols = p.rows, p.cols
			w.table(count, tiles, p, ws)
		}
		for j := 0; j < w.K; j += step {
			cols := min(step, w.K-j)
			at, next := p.before*one+j*taps*w.C, p.before*one+(j+panelsOf(cols)*tileCols)*taps*w.C
			ahead := panels[next:min(next+taps*w.C*step, len(panels))]
			w.kernels.multiply(tiles, taps, w.C, in[p.first*w.inStep:], zero, panels[at:], out[i*w.outStep+j:], cols, ahead, ws)
		}
	}
}

// table writes where the values of a point are, [tile][value][row of tile], from its first one.
func (w *winograd) table(count, tiles int, p winogradPoint, ws *Workspace) {
	taps := p.rows * p.cols
	offsets := grow(&ws.offsets, tiles*taps*tileRows)
	for i := range offsets {
		t := i/(taps*tileRows)*tileRows + i%tileRows
		tap := i / tileRows % taps
		offsets[i] = (tap/p.cols*w.reads+tap%p.cols)*w.inStep + t*w.C
		if t >= count {
			offsets[i] = -1
		}
	}
}

// output transforms a tile of products to the pixels that are within the map.
func (w *winograd) output(t int, m []float32, e follow, y []float32, ws *Workspace) {
	n, i, j := w.place(t)
	row, at := w.ow*w.K, ((n*w.oh+i)*w.ow+j)*w.K
	h, v := min(winogradStep, w.oh-i), min(winogradStep, w.ow-j)*w.K
	if h == winogradStep && v == winogradStep*w.K {
		var old []float32
		if e.old != nil {
			old = e.old[at:]
		}
		w.kernels.output(n, w.K, m, w.outStep, e.shift, old, y[at:], row, e.act, w.scratch(ws))
		return
	}
	const wide = winogradStep
	patch := grow(&ws.patch, wide*wide*w.K)
	var old []float32
	if e.old != nil {
		old = patch
		clear(patch[:wide*wide*w.K])
		for r := range h {
			copy(patch[r*wide*w.K:][:v], e.old[at+r*row:])
		}
	}
	w.kernels.output(n, w.K, m, w.outStep, e.shift, old, patch, wide*w.K, e.act, w.scratch(ws))
	for r := range h {
		copy(y[at+r*row:][:v], patch[r*wide*w.K:])
	}
}

// winogradKernels are winogradInput, multiplyRows with the workspace's tables, and winogradOutput, for one kind of numbers.
type winogradKernels interface {
	input(c int, x []float32, row int, zero []float32, pixels []int, v []float32, step int, scratch []float32)
	multiply(tiles, taps, depth int, x, zero, panels, y []float32, cols int, ahead []float32, ws *Workspace)
	output(image, k int, m []float32, step int, shift, old, y []float32, row int, act Activation, scratch []float32)
}

// winogradFloat are the kernels of float32 for a stride.
type winogradFloat uint8

func (stride winogradFloat) input(c int, x []float32, row int, zero []float32, pixels []int, v []float32, step int, scratch []float32) {
	if stride == 2 {
		winogradInput2(c, x, row, zero, pixels, v, step, scratch)
	} else {
		winogradInput(c, x, row, zero, pixels, v, step, scratch)
	}
}

func (winogradFloat) multiply(tiles, taps, depth int, x, zero, panels, y []float32, cols int, ahead []float32, ws *Workspace) {
	multiplyRows(tiles, taps, depth, x, zero, ws.offsets, panels, zero, nil, y, ws.waste(), ws.outputs, cols, Identity, ahead)
}

func (stride winogradFloat) output(_, k int, m []float32, step int, shift, old, y []float32, row int, act Activation, scratch []float32) {
	if stride == 2 {
		winogradOutput2(k, m, step, shift, old, y, row, act, scratch)
	} else {
		winogradOutput(k, m, step, shift, old, y, row, act, scratch)
	}
}
