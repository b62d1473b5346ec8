package kernel

// gradient computes the indirect matrix of x, transposed, times dy [pixels, cols], into dw: for
// tap p, value c and column k the sum over output pixels goes to dw[p.filter + c*cols + k]. It is for lattices whose
// output has no gaps. in is a norm of x, a plain matrix, or nil.
func (l *lattice) gradient(x []float32, in *Norm, dy []float32, cols int, dw []float32, ws *Workspace) {
	if l.images == 0 {
		for _, p := range l.taps {
			clear(dw[p.filter:][:l.depth*cols])
		}
		return
	}
	ws.calls++
	g := &ws.weightGradient
	*g = weightGradient{lattice: *l, in: in, x: x, dy: dy, dw: dw, columns: cols, call: ws.calls}
	g.group, g.count = l.blocking(pixelBlock)
	work := l.images * l.rows * l.cols * len(l.taps) * l.depth * cols
	if tiles := (l.depth + tileRows - 1) / tileRows; tiles > g.blocks() {
		ws.divide((*weightRows)(g), tiles, work)
	} else {
		ws.do(g, g.blocks(), work)
	}
	*g = weightGradient{}
}

// weightGradient is such a product, by blocks of pixels.
type weightGradient struct {
	lattice
	in           *Norm
	x, dy, dw    []float32
	columns      int // of the product
	group, count int // images of a group, and pixels of a block
	call         int // distinguishes its tables from those of others
}

// each is how many blocks a group has.
func (g *weightGradient) each() int { return (g.group*g.rows*g.cols + g.count - 1) / g.count }

func (g *weightGradient) blocks() int { return (g.images + g.group - 1) / g.group * g.each() }

func (g *weightGradient) part(i int, ws *Workspace) {
	dw, accumulate := g.dw, i > 0
	if ws.abreast > 1 { // then adds it
		dw, accumulate = ws.keep(i, len(g.taps)*g.depth*g.columns), false
	}
	g.add(i, 0, g.depth, accumulate, dw, ws)
}

// add computes block i for some rows of the product.
func (g *weightGradient) add(i, from, to int, accumulate bool, dw []float32, ws *Workspace) {
	image, first := i/g.each()*g.group, i%g.each()*g.count
	b := block{min(g.group, g.images-image), first, g.count}
	b.count = min(b.count, b.images*g.rows*g.cols-first)
	if key := (tabled{g.call, b}); ws.tabled != key {
		g.pixelTable(b, ws)
		ws.tabled = key
	}
	input := g.x[image*g.inImage:]
	if g.in != nil {
		input = g.in.block(input[:b.images*g.inImage], ws)
	}
	pixels := g.dy[(image*g.rows*g.cols+first)*g.columns:][:b.count*g.columns]
	for t, p := range g.taps {
		left := transposedLeft{values: input[from:], offsets: ws.offsets[t*b.count:][:b.count], m: to - from}
		if g.matrix() {
			left.ld = g.inImage
		}
		left.multiply(right{values: pixels, ld: g.columns}, g.columns, accumulate, dw[p.filter+from*g.columns:], g.columns, ws)
	}
}

func (g *weightGradient) then(i int, sums []float32, s some) { addKept(i, sums, g.dw, s) }

func (g *weightGradient) width() int { return g.columns }

// addKept adds what part i kept of a sum.
func addKept(i int, kept, sum []float32, s some) {
	from, to := s.of(len(kept))
	if i == 0 {
		copy(sum[from:to], kept[from:to])
	} else {
		add(kept[from:to], sum[from:to], sum[from:to])
	}
}

// weightRows is a weightGradient with its rows divided, which are the values of the left matrix.
type weightRows weightGradient

func (g *weightRows) part(i int, ws *Workspace) {
	from, to := share(g.depth, tileRows, i, ws.abreast)
	all := (*weightGradient)(g)
	for k := range all.blocks() {
		all.add(k, from, to, k > 0, g.dw, ws)
	}
}

// transposedLeft is a left matrix of m rows by its columns: column k is at values[offsets[k]:], or is zeros for -1.
type transposedLeft struct {
	values  []float32
	offsets []int
	m       int
	ld      int // if it is not 0, offsets[k] is k * ld
}

// transposedMatrix is the transpose of a plain matrix of depth rows, which are ld apart.
func transposedMatrix(values []float32, m, depth, ld int, buffer *[]int) transposedLeft {
	offsets := grow(buffer, depth)
	for k := range offsets {
		offsets[k] = k * ld
	}
	return transposedLeft{values, offsets, m, ld}
}

// packRowsFrom is the number of rows of the left matrix from which on packing the right one pays: its rows, often a
// power of two apart, compete for the same places of the cache.
const packRowsFrom = 256

// narrowCols is the width up to which it does not pay with AVX-512, whose two panels do not fit into the nearest cache anyway.
const narrowCols = 320

// multiply computes the product with w, which has as many rows as the left matrix has columns.
func (a transposedLeft) multiply(w right, cols int, accumulate bool, c []float32, ldc int, ws *Workspace) {
	if a.m < tileRows {
		a = a.gather(ws)
	}
	tiles := (a.m + tileRows - 1) / tileRows
	a.tiling(tiles, ldc, ws)
	if cols >= packColumnsFrom && a.crowded() {
		a = a.pack(tiles, ws)
	}
	depth, zero, waste := len(a.offsets), ws.zero(tileRows), ws.waste()
	step := productPanels() * tileCols
	for j := 0; j < cols; j += step {
		n := min(step, cols-j)
		b, ld, beside := w.values, w.ld, tileCols
		if w.transposed || a.m >= packRowsFrom && (productPanels() == 1 || w.ld > narrowCols) || n%(tileCols/2) != 0 {
			ld, beside = tileCols, depth*tileCols
			b = grow(&ws.panels, panelsOf(n)*beside)
			w.pack([]tap{{}}, depth, j, n, b)
		} else {
			b = b[j:]
		}
		var old []float32
		if accumulate {
			old = c[j:]
		}
		ahead := ws.next(tiles * depth * panelsOf(n))
		if a.ld == 0 || !multiplyTransposed(tiles, depth, a.values, a.ld, ws.starts, b, ld, beside, n, old, c[j:], waste, ws.outputs, ahead) {
			multiplyColumns(tiles, a.values, zero, a.offsets, ws.starts, b, ld, beside, n, old, c[j:], waste, ws.outputs, ahead)
		}
	}
}

// packColumnsFrom is the number of columns of the product from which on packing the left matrix pays, if it is crowded.
const packColumnsFrom = 8 * tileCols

// crowded reports whether the columns of the matrix are such powers of two apart that they compete for few places of the
// cache.
func (a transposedLeft) crowded() bool {
	for k := 1; k < len(a.offsets); k++ {
		if from, to := a.offsets[k-1], a.offsets[k]; from >= 0 && to >= 0 {
			return (to-from)%512 == 0
		}
	}
	return false
}

// pack returns a copy in which the tiles that tiling laid out are one after the other: [tile][column][6].
func (a transposedLeft) pack(tiles int, ws *Workspace) transposedLeft {
	one := len(a.offsets) * tileRows
	values := grow(&ws.gathered, tiles*one)
	for t, start := range ws.starts {
		tile := values[t*one:][:one]
		for k, at := range a.offsets {
			column := (*[tileRows]float32)(tile[k*tileRows:])
			if at < 0 {
				*column = [tileRows]float32{}
			} else {
				*column = [tileRows]float32(a.values[at+start:])
			}
		}
		ws.starts[t] = t * one
	}
	return transposedMatrix(values, a.m, len(a.offsets), tileRows, &ws.gatheredOffsets)
}

// tiling writes where tiles start in a column, and where their rows are in the product. The last tile is moved back
// into the matrix; the rows that it has in common with the one before go to waste.
func (a transposedLeft) tiling(tiles, ldc int, ws *Workspace) {
	starts, outputs := grow(&ws.starts, tiles), grow(&ws.outputs, tiles*tileRows)
	for t := range starts {
		starts[t] = max(min(t*tileRows, a.m-tileRows), 0)
		for i := range tileRows {
			m := starts[t] + i
			outputs[t*tileRows+i] = m * ldc
			if m < t*tileRows || m >= a.m {
				outputs[t*tileRows+i] = -1
			}
		}
	}
}

// gather returns a copy of a matrix of fewer than tileRows rows in which a whole tile can be read.
func (a transposedLeft) gather(ws *Workspace) transposedLeft {
	values := grow(&ws.gathered, len(a.offsets)*tileRows)
	for k, at := range a.offsets {
		column := values[k*tileRows:][:tileRows]
		if at >= 0 {
			column = column[copy(column, a.values[at:][:a.m]):]
		}
		clear(column)
	}
	return transposedMatrix(values, a.m, len(a.offsets), tileRows, &ws.gatheredOffsets)
}
