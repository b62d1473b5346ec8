package kernel

import "fmt"

// winogradFilters [36, 9], its transpose winogradTaps, and winogradOutputs [36, 16] are the factors of F(4x4, 3x3) for both dimensions at once.
var (
	winogradFilters = kronecker(winogradForms[1].filter)
	winogradTaps    = winogradFilters.transposed(9)
	winogradOutputs = kronecker([][winogradStep]float64{
		{1, 0, 0, 0},
		{1, 1, 1, 1},
		{1, -1, 1, -1},
		{1, 2, 4, 8},
		{1, -2, 4, -8},
		{0, 0, 0, 1},
	})
)

// WinogradTrains reports whether Winograd's algorithm can compute the three products of a convolution's training: a filter of 3 x 3, stride 1 and up to two pixels of
// padding, the same on all sides.
func (g Conv) WinogradTrains() bool {
	return g.Winograd() && g.Stride == 1 && g.Pad <= 2 && g.PadEnd == 0
}

func (g Conv) checkTraining(function, in, filter, out string, x, w, y []float32) {
	if !g.WinogradTrains() {
		panic(fmt.Sprintf("kernel: %s: not for the geometry %+v", function, g))
	}
	g.checkDense(function, in, filter, out, x, w, y)
}

// WinogradForwardNorm is ConvForwardNorm by Winograd's algorithm, for filters that change from one step to the next.
func WinogradForwardNorm(g Conv, x []float32, in *Norm, w, y []float32, m *Moments, ws *Workspace) {
	const function = "WinogradForwardNorm"
	g.checkTraining(function, "x", "w", "y", x, w, y)
	in.check(function, g.C)
	x, _ = g.normed(x, in, ws)
	g.winograd().run(x, g.transformed(w, false, ws), follow{}, y, ws)
	if m != nil {
		oh, ow := g.Out()
		m.begin(g.K, y[:g.N*oh*ow*g.K])
		m.gather(ws)
	}
}

// WinogradBackwardData is ConvBackwardData by Winograd's algorithm: a convolution of the gradient with the filters turned.
func WinogradBackwardData(g Conv, dy, w, dx []float32, ws *Workspace) {
	const function = "WinogradBackwardData"
	g.checkTraining(function, "dx", "w", "dy", dx, w, dy)
	back := Conv{N: g.N, C: g.K, K: g.C, R: g.R, S: g.S, Stride: 1, Pad: 2 - g.Pad}
	back.H, back.W = g.Out()
	back.winograd().run(dy, g.transformed(w, true, ws), follow{}, dx, ws)
}

// WinogradBackwardDataNorm is ConvBackwardDataNorm by Winograd's algorithm.
func WinogradBackwardDataNorm(g Conv, dy, w []float32, n *Norm, x, dz []float32, s *NormGradient, ws *Workspace) {
	s.begin("WinogradBackwardDataNorm", n, g.N*g.H*g.W, g.C, x, dz)
	WinogradBackwardData(g, dy, w, dz, ws)
	s.gather(s.dz, ws)
}

// transformed is PackWinograd of filters w [3, 3, C, K], or turned, for the data gradient. It is a product of matrices, since it is recomputed in each step.
func (g Conv) transformed(w []float32, turned bool, ws *Workspace) []float32 {
	rows, cols := g.C, g.K
	if turned {
		rows, cols = cols, rows
	}
	one := PackedLen(rows, cols)
	step := one + sparseColumns // powers of two would compete for the same places of the cache
	taps := grow(&ws.filters, 9*step)
	for t := range 9 {
		from := t
		if turned {
			from = 8 - t
		}
		right{values: w[from*g.C*g.K:], ld: g.K, transposed: turned}.packShared(append(grow(&ws.taps, 1)[:0], tap{}), rows, 0, cols, taps[t*step:], ws)
	}
	values := grow(&ws.points, len(winogradFilters)*one)
	winogradFilters.multiplyShared(one, taps, step, values, one, ws)
	return values
}

// WinogradBackwardWeightsNorm is ConvBackwardWeightsNorm by Winograd's algorithm, with its matrices transposed: the input's tiles are transformed as in the
// forward pass, those of the gradient as outputs are, backwards. Their products are summed over all tiles, and transformed to filters.
func WinogradBackwardWeightsNorm(g Conv, x []float32, in *Norm, dy, dw []float32, ws *Workspace) {
	const function = "WinogradBackwardWeightsNorm"
	g.checkTraining(function, "x", "dw", "dy", x, dw, dy)
	in.check(function, g.C)
	if g.N == 0 {
		clear(dw[:9*g.C*g.K])
		return
	}
	x, _ = g.normed(x, in, ws)
	w := g.winograd()
	values, tiles := w.reads*w.reads, w.N*w.tile
	step := g.C*g.K + sparseColumns
	sums := grow(&ws.points, values*step)
	for from := 0; from < tiles; from += winogradDepth {
		w.block = min(winogradDepth, tiles-from)
		w.inStep, w.outStep = w.block*g.C+tileCols, w.block*g.K+tileCols
		t := &ws.winogradGradient
		*t = winogradGradient{
			winograd: w, from: from, x: x, dy: dy, sums: sums, sumStep: step,
			in: grow(&ws.transformed, values*w.inStep), out: grow(&ws.products, values*w.outStep),
		}
		ws.divide((*winogradTiles)(t), w.block, w.block*values*(g.C+g.K)*winogradTransform)
		ws.divide(t, values, w.block*values*g.C*g.K)
		*t = winogradGradient{}
	}
	winogradTaps.multiplyShared(g.C*g.K, sums, step, dw, g.C*g.K, ws)
}

// winogradDepth is how many tiles are transformed before they are multiplied.
const winogradDepth = 128

// winogradGradient are the products of some tiles, by their values.
type winogradGradient struct {
	winograd
	from        int // the first tile
	x, dy, sums []float32
	in, out     []float32
	sumStep     int // values from the sums of one value to the next
}

func (g *winogradGradient) part(i int, ws *Workspace) {
	from, to := share(g.reads*g.reads, 1, i, ws.abreast)
	for v := from; v < to; v++ {
		left, w := transposedMatrix(g.in[v*g.inStep:], g.C, g.block, g.C, &ws.offsets), right{values: g.out[v*g.outStep:], ld: g.K}
		left.multiply(w, g.K, g.from > 0, g.sums[v*g.sumStep:], g.K, ws)
	}
}

// winogradTiles transforms the tiles of a winogradGradient, those of the input and those of the gradient.
type winogradTiles winogradGradient

func (g *winogradTiles) part(i int, ws *Workspace) {
	from, to := share(g.block, 1, i, ws.abreast)
	for t := from; t < to; t++ {
		g.input(g.from+t, g.x, g.in[t*g.C:], ws)
	}
	most := max(sparseColumns/g.K, 1)
	pixels := grow(&ws.patch, winogradStep*winogradStep*most*g.K)
	for ; from < to; from += most {
		tiles := min(most, to-from)
		for t := range tiles {
			g.gather(g.from+from+t, pixels[t*g.K:], most*g.K)
		}
		winogradOutputs.multiply(tiles*g.K, pixels, most*g.K, g.out[from*g.K:], g.outStep)
	}
}

// gather copies the pixels of a tile of the gradient to places step values apart; those outside of the map are zeros.
func (g *winogradTiles) gather(tile int, pixels []float32, step int) {
	n, i, j := g.place(tile)
	for r := range winogradStep {
		for s := range winogradStep {
			dst := pixels[(r*winogradStep+s)*step:][:g.K]
			if i+r < g.oh && j+s < g.ow {
				copy(dst, g.dy[((n*g.oh+i+r)*g.ow+j+s)*g.K:])
			} else {
				clear(dst)
			}
		}
	}
}
