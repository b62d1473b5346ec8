package kernel

// The left matrix of every product here is indirect: row m is the concatenation, over taps, of `depth` consecutive
// values of an input, and a table says where each piece is. A plain matrix has one tap and one row an "image".

// The tile of the micro-kernels: rows times columns of the product that are held in registers.
const (
	tileRows = 6
	tileCols = 16
)

// maxPanels is how many panels of the right matrix, of tileCols columns each, a micro-kernel may be given.
const maxPanels = 2

const (
	packedValues = 1 << 18 // values of packed right matrix that stay in the second-level cache
	blockValues  = 1 << 16 // values of left matrix that a pass over the packed columns reads again and again
	tableEntries = 1 << 12 // entries of an offset table
	depthBlock   = 1 << 10 // rows of the right matrix that are summed without touching the product in memory
	pixelBlock   = 384     // the same for weight gradients
)

// tap is one piece of a row: the input pixel relative to the row's own, and the first weight that belongs to it.
type tap struct{ row, col, filter int }

// lattice is a grid of output pixels over a grid of input pixels. Output pixel (i, j) reads, for each tap, depth values
// from input pixel (i*step + tap.row, j*step + tap.col), which is all zeros when it is outside.
type lattice struct {
	images, rows, cols int // output pixels
	step               int
	inRows, inCols     int // input pixels
	inWidth            int // values from an input pixel to the next
	inImage            int // values from an input image to the next
	depth              int
	taps               []tap
	// Values from the output's start to the first pixel, and from an image, row, column to the next.
	out, outImage, outRow, outCol int
}

// matrix describes a plain matrix of m rows of k values that are lda apart, and a product whose rows are ldc apart.
func matrix(m, k, lda, ldc int, taps []tap) lattice {
	return lattice{
		images: m, rows: 1, cols: 1, step: 1, inRows: 1, inCols: 1, inWidth: lda, inImage: lda, depth: k, taps: taps,
		outImage: ldc, outRow: ldc, outCol: ldc,
	}
}

// block is a set of rows that are computed together: the rows from..from+count of a group of images.
type block struct{ images, from, count int }

// blocking returns how many images make a group, and how many rows of a group make a block.
func (l *lattice) blocking(rows int) (images, count int) {
	one := l.rows * l.cols
	if one > rows {
		return 1, rows
	}
	images = min(rows/one, max(l.images, 1))
	return images, images * one
}

// right is a right matrix: for tap p of the left one, value k and column c it is values[p.filter + k*ld + c], or
// values[p.filter + c*ld + k] when it is transposed. With panels it is packed already.
type right struct {
	values     []float32
	ld         int
	transposed bool
	panels     []float32
}

// multiply computes the indirect matrix of x times the cols columns of w, and what follows it, into y.
func (l *lattice) multiply(x []float32, w right, cols int, e follow, y []float32, ws *Workspace) {
	depth := len(l.taps) * l.depth
	rows, wide := l.blockRows(), l.wide()
	if e.sums != nil {
		rows = max(min(rows, e.rows)/tileRows, 1) * tileRows
	} else { // whole pairs of tiles; only the bits of sums depend on the blocks
		rows -= rows % (2 * tileRows)
	}
	if w.panels != nil && e.sums == nil && l.pixels() <= rows { // no column is read twice
		wide = cols
	}
	p := &ws.product
	*p = product{lattice: *l, e: e, x: x, y: y, columns: cols}
	p.cut(rows, tileRows, ws)
	for first := 0; first < cols; first += wide {
		n := min(wide, cols-first)
		panels := w.panels
		if panels == nil {
			panels = grow(&ws.panels, (n+tileCols-1)/tileCols*tileCols*depth)
			w.packShared(l.taps, l.depth, first, n, panels, ws)
		} else {
			panels = panels[first*depth:]
		}
		ws.calls++
		p.panels, p.first, p.n, p.call = panels, first, n, ws.calls
		ws.do(p, p.parts(), l.work(n))
	}
	ws.product = product{}
}

// pixels are the rows of the left matrix.
func (l *lattice) pixels() int { return l.images * l.rows * l.cols }

// work is how many multiplications take as long as a product with some columns. Fewer rows than a tile has wait for the right matrix.
func (l *lattice) work(cols int) int { return max(l.pixels(), tileRows) * len(l.taps) * l.depth * cols }

// matrix reports whether the left matrix is a plain one: each of its rows is an image.
func (l *lattice) matrix() bool { return l.rows*l.cols == 1 && len(l.taps) == 1 && l.taps[0] == tap{} }

// plain reports whether the left matrix and a product of cols columns are in memory row by row without gaps.
func (l *lattice) plain(cols int) bool {
	return l.rows*l.cols == 1 && len(l.taps) == 1 && l.inImage == l.depth && l.outImage == cols
}

// wide is how many columns of the right matrix are packed at once.
func (l *lattice) wide() int {
	return max(packedValues/max(len(l.taps)*l.depth, 1)/tileCols, 1) * tileCols
}

// blockRows is how many rows of the left matrix are multiplied with all packed columns before the next.
func (l *lattice) blockRows() int {
	rows := min(blockValues/max(l.depth, 1), tableEntries/max(len(l.taps), 1))
	return max(rows, 8*tileRows) / tileRows * tileRows
}

// pass multiplies the rows of a block with n packed columns.
func (l *lattice) pass(
	b block, first, n int, x, panels []float32, e follow, y []float32, y0 int, ws *Workspace,
) {
	tiles, depth := (b.count+tileRows-1)/tileRows, len(l.taps)*l.depth
	zero, waste := ws.zero(max(l.depth, maxPanels*tileCols)), ws.waste()
	step := productPanels() * tileCols
	done := l.lastRow(b, first, n, x, panels, e, y, y0, ws)
	for j := 0; j < n; j += step {
		tiles := tiles
		if j < done {
			tiles--
		}
		shift, old, at := zero, []float32(nil), y0+first+j
		if e.shift != nil {
			shift = e.shift[first+j:]
		}
		if e.old != nil {
			old = e.old[at:]
		}
		cols := min(step, n-j)
		ahead := ws.next(tiles * depth * panelsOf(cols))
		if len(ahead) == 0 {
			ahead = nextPanels(panels, depth, j+step, min(j+2*step, n))
		}
		even := 0 // rows that need no table
		if l.matrix() {
			even = multiplyMatrix(b.count, l.depth, x, l.inImage, panels[j*depth:], shift, old, y[at:], l.outImage, cols, e.act, ahead)
		}
		if even > 0 {
			tiles, ahead = tiles-even/tileRows, nil
		}
		multiplyRows(tiles, len(l.taps), l.depth, x, zero, ws.offsets[even:], panels[j*depth:], shift, old, y[at:], waste,
			ws.outputs[even:], cols, e.act, ahead)
	}
}

// nextPanels are the packed columns from..to, if there are any. A product of few rows would wait for them unless they are fetched.
func nextPanels(panels []float32, depth, from, to int) []float32 {
	return panels[min(from, to)*depth : to*depth]
}

// panelsOf is how many panels some columns take.
func panelsOf(cols int) int { return (cols + tileCols - 1) / tileCols }

// pack copies columns first..first+n of the right matrix to panels [n/16][taps*depth][16], with zeros behind the last.
func (w right) pack(taps []tap, depth, first, n int, panels []float32) {
	if n == 0 {
		return
	}
	beside := len(taps) * depth * tileCols
	for t, p := range taps {
		dst := panels[t*depth*tileCols:]
		if !w.transposed {
			packRows(dst, w.values[p.filter+first:], w.ld, depth, n, beside)
			continue
		}
		for j := 0; j < n; j += tileCols {
			packTransposed(dst[j/tileCols*beside:], w.values[p.filter+(first+j)*w.ld:], w.ld, depth, min(tileCols, n-j))
		}
	}
}

// packShared is pack, which goroutines may share.
func (w right) packShared(taps []tap, depth, first, n int, panels []float32, ws *Workspace) {
	ws.packing = packing{w, taps, depth, first, n, panels}
	ws.divide(&ws.packing, panelsOf(n), n*len(taps)*depth*elementwise)
	ws.packing = packing{}
}

type packing struct {
	right
	taps            []tap
	depth, first, n int
	panels          []float32
}

func (p *packing) part(i int, ws *Workspace) {
	from, to := share(p.n, tileCols, i, ws.abreast)
	p.pack(p.taps, p.depth, p.first+from, to-from, p.panels[from*len(p.taps)*p.depth:])
}

// packRows copies the first cols values of depth rows into panels that are `beside` values apart. It reads a few rows at a time from
// end to end, an order that the hardware prefetches.
func packRows(dst, src []float32, ld, depth, cols, beside int) {
	const rows = 8
	whole := cols / tileCols
	for k := 0; k < depth && whole > 0; k += rows {
		copyPanels(min(rows, depth-k), whole, src[k*ld:], ld, dst[k*tileCols:], beside)
	}
	for k := 0; k < depth && cols%tileCols > 0; k++ {
		row := dst[whole*beside+k*tileCols:][:tileCols]
		clear(row[copy(row, src[k*ld+whole*tileCols:k*ld+cols]):])
	}
}

// packTransposed copies the first depth values of cols rows, each to a column.
func packTransposed(dst, src []float32, ld, depth, cols int) {
	j := 0
	for ; j+8 <= cols; j += 8 {
		transpose(depth, src[j*ld:], ld, dst[j:])
	}
	for ; j < tileCols; j++ {
		if j >= cols {
			for k := range depth {
				dst[k*tileCols+j] = 0
			}
			continue
		}
		for k, v := range src[j*ld:][:depth] {
			dst[k*tileCols+j] = v
		}
	}
}
