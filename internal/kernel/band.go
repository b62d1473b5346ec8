package kernel

// bandLanes is how many channels a band has next to each other, or twice as many where bandWidth says so.
const bandLanes = 8

// bandLineValues is how many values a line of the cache has.
const bandLineValues = 16

// band holds some rows of an image for a depthwise convolution, in the order in which that reads them: blocks of eight or 16
// channels, in each rows, in each the pixels with zeros on both sides. Row r is in slot r modulo their number; before the
// first slot is a row of zeros. So no output needs a case of its own at a border, and what an output reads is close
// together however many channels there are.
type band struct {
	values               []float32
	rows, cols, channels int // of the image
	lanes                int // channels of a block
	margin               int // values of the zeros on each side of a row
	slots, slot, block   int // slots of a block; values of a slot, of a block
	laid                 int // rows that are in the band or were
}

// newBand makes a band of some slots for images of rows x cols pixels, all zeros.
func (g Conv) newBand(buffer *[]float32, slots, rows, cols int) band {
	b := band{rows: rows, cols: cols, channels: g.C, lanes: bandWidth(g.C), slots: min(slots, rows)}
	b.margin, b.slot = g.Pad*b.lanes, (cols+2*g.Pad)*b.lanes
	lines := ((b.slots+1)*b.slot + bandLineValues - 1) / bandLineValues
	b.block = (lines | 1) * bandLineValues // an odd number of lines: blocks begin at different places of the cache
	b.values = grow(buffer, g.C/b.lanes*b.block)
	clear(b.values)
	return b
}

// at is where row r begins, its first zeros included: those of the row of zeros where it is outside of the image.
func (b *band) at(r int) int {
	if r < 0 || r >= b.rows {
		return 0
	}
	return (1 + r%b.slots) * b.slot
}

// upTo calls lay with the rows before `to` that are not there yet, and where they are to be laid.
func (b *band) upTo(to int, lay func(r int, y []float32)) {
	for ; b.laid < min(to, b.rows); b.laid++ {
		lay(b.laid, b.values[b.at(b.laid)+b.margin:])
	}
}

// coming are the rows of an image before `to` that are not in the band yet. They are fetched as they are in memory, before
// they are read eight or sixteen channels at a time. To fetch the rows that will be written, too, gains nothing.
func (b *band) coming(to int, image []float32) []float32 {
	row := b.cols * b.channels
	return image[b.laid*row : max(min(to, b.rows), b.laid)*row]
}

// next are values of the image that begins with pixel first, and of those behind it, that follow on those in the band, as
// many as are laid with the next rows of the output.
func (b *band) next(x []float32, first, rows int) []float32 {
	row := b.cols * b.channels
	from := min(first*b.channels+b.laid*row, len(x))
	return x[from:min(from+rows*row, len(x))]
}

// layNorm lays rows of an image x with a norm applied.
func (b *band) layNorm(to int, x []float32, n *Norm) {
	c := b.channels
	touch(b.coming(to, x))
	b.upTo(to, func(r int, y []float32) { normBand(b.cols, c, c, x[r*b.cols*c:], n.strips, n.act, y, b.block) })
}

// layGradient lays rows of the gradient of a norm's input: those of the image that begins with pixel first.
func (b *band) layGradient(to, first int, s *NormGradient) {
	c := b.channels
	b.upTo(to, func(r int, y []float32) {
		at := (first + r*b.cols) * c
		normBackwardBand(b.cols, c, c, s.x[at:], s.dz[at:], s.strips, y, b.block)
	})
}

// banded reports whether a depthwise convolution goes by bands. One of 5 x 5 does so only in a Sandwich: bands sum its taps in
// another order than runs, with which released builds train it.
func (g Conv) banded() bool { return g.centred() && g.R == 3 }

// centred reports whether bands can hold what a depthwise convolution reads.
func (g Conv) centred() bool {
	return g.C%bandLanes == 0 && g.R == g.S && g.Pad == g.R/2 && g.PadEnd == 0 && g.Stride <= 2
}

// bandPixels is about how many pixels of an output are computed at a time.
const bandPixels = 64

// bandRows is how many rows of the output are computed at a time.
func (g Conv) bandRows() int {
	oh, ow := g.Out()
	return min(max(bandPixels/ow, 1), oh)
}

// eachFilterBlock calls f with each block of a filter's channels: where it is in w [R, S, C] and in blocks [C/lanes][R][S][lanes].
// The channels behind the last multiple of lanes are a block of eight.
func (g Conv) eachFilterBlock(lanes int, w, blocks []float32, f func(lanes int, w, block []float32)) {
	for c := 0; c < g.C; c += lanes {
		lanes = min(lanes, g.C-c)
		f(lanes, w[c:], blocks[c*g.R*g.S:][:lanes*g.R*g.S])
	}
}

// filterBlocks copies a filter w to blocks, turned by half a turn if that is wanted.
func (g Conv) filterBlocks(lanes int, w []float32, turned bool, ws *Workspace) []float32 {
	blocks, first, step := grow(&ws.filters, g.R*g.S*g.C), 0, g.C
	if turned {
		first, step = len(blocks)-g.C, -g.C
	}
	g.eachFilterBlock(lanes, w, blocks, func(lanes int, w, block []float32) {
		for at, from := 0, first; at < len(block); at, from = at+lanes, from+step {
			copyLanes(block[at:], w[from:], lanes)
		}
	})
	return blocks
}

// filterOf is the inverse of filterBlocks: it overwrites w.
func (g Conv) filterOf(lanes int, blocks, w []float32) {
	g.eachFilterBlock(lanes, w, blocks, func(lanes int, w, block []float32) {
		for at, to := 0, 0; at < len(block); at, to = at+lanes, to+g.C {
			copyLanes(w[to:], block[at:], lanes)
		}
	})
}

// copyLanes copies 8 or 16 values without a call.
func copyLanes(to, from []float32, lanes int) {
	for c := 0; c < lanes; c += bandLanes {
		v := *eightAt(from, c)
		*eightAt(to, c) = v
	}
}

// inputTable lists, for each of some output rows, where the R rows of a band are that it reads.
func (g Conv) inputTable(b *band, first, rows int, buffer *[]int) []int {
	table := grow(buffer, g.R*rows)
	for i := range rows {
		for r := range g.R {
			table[g.R*i+r] = b.at((first+i)*g.Stride + r - g.Pad)
		}
	}
	return table
}

// farValues is how many values of a tensor are so many that the first have left the last cache before they are read again.
const farValues = 3 << 20

// far reports whether a tensor should be written past the caches: else each line of it is read before it is written. That pays for
// depthwise convolutions. Outputs of 1 x 1 convolutions that widen, and input gradients of those that narrow, took longer so.
func far(y []float32) bool { return len(y) >= farValues }

// bandForward is DepthwiseForwardNorm by bands.
func (g Conv) bandForward(x []float32, in *Norm, w, y []float32, m *Moments, ws *Workspace) {
	oh, ow := g.Out()
	filters := g.filterBlocks(bandWidth(g.C), w, false, ws)
	ws.calls++
	ws.bands = bands{
		g: g, x: x, in: in, filters: filters, y: y, moments: m, call: ws.calls,
		aside: m != nil && far(y[:g.N*oh*ow*g.C]) && ow%groupRows == 0,
	}
	ws.do(&ws.bands, g.N, g.N*oh*ow*len(filters))
	ws.bands = bands{}
}

// bands is a depthwise convolution of a norm, image by image.
type bands struct {
	g       Conv
	x       []float32
	in      *Norm
	filters []float32
	y       []float32
	moments *Moments // of y, or nil
	aside   bool     // y is written past the caches
	call    int      // distinguishes its bands from those of others
}

func (p *bands) part(n int, ws *Workspace) {
	g, m := p.g, p.moments
	oh, ow := g.Out()
	rows, c := g.bandRows(), g.C
	if ws.tabled.call != p.call {
		ws.in, ws.tabled = g.newBand(&ws.normed, (rows-1)*g.Stride+g.R, g.H, g.W), tabled{call: p.call}
	}
	b := &ws.in
	b.laid = 0
	image := p.x[n*g.H*g.W*c:][:g.H*g.W*c]
	alone := ws.abreast == 1
	for o := 0; o < oh; o += rows {
		count := min(rows, oh-o)
		b.layNorm((o+count-1)*g.Stride+g.Pad+1, image, p.in)
		first := (n*oh + o) * ow
		to := p.y[first*c:][:count*ow*c]
		if p.aside && alone {
			to = grow(&ws.aside, len(to))
		}
		depthwiseBand(g.R, c/b.lanes, count, ow, b.values, g.inputTable(b, o, count, &ws.offsets), b.block, g.Stride, p.filters,
			to, ow*c, c, b.next(p.x, n*g.H*g.W, rows*g.Stride), nil)
		switch {
		case m == nil || !alone:
		case p.aside:
			m.addFrom(to, all)
			stream(to, p.y[first*c:])
		default:
			m.upTo(first+count*ow, all)
		}
	}
}

func (p *bands) then(n int, _ []float32, s some) {
	if oh, ow := p.g.Out(); p.moments != nil {
		p.moments.upTo((n+1)*oh*ow, s)
	}
}

func (p *bands) width() int { return p.g.C }
