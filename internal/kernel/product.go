package kernel

// product is the lattice's rows, in blocks, times some packed columns of the right matrix.
type product struct {
	lattice
	e                 follow
	x, panels, y      []float32
	columns, first, n int // columns of the right matrix: all, and those that are packed
	group, count      int // images of a group, and rows of a block
	slices            int // of the packed columns
	call              int // distinguishes its tables from those of others
}

func (p *product) groups() int { return (p.images + p.group - 1) / p.group }

// cut chooses blocks of at most so many rows, a multiple of unit, and gives each goroutine as many. Where the right matrix is larger than the
// other two, as in the last layers for a single image, goroutines divide its columns instead.
func (p *product) cut(rows, unit int, ws *Workspace) {
	m, k, n := p.pixels(), len(p.taps)*p.depth, p.columns
	p.slices = 1
	if p.e.sums == nil {
		switch goroutines := 1 + ws.call(m*panelsOf(n), p.work(n)); {
		case goroutines == 1:
		case k*n > m*(k+n) && min(n, p.wide()) >= goroutines*sliceCols:
			p.slices = goroutines
		default:
			blocks := (m + rows*goroutines - 1) / (rows * goroutines) * goroutines
			rows = ((m+blocks-1)/blocks + unit - 1) / unit * unit
		}
	}
	p.group, p.count = p.blocking(rows)
}

// sliceCols is the unit in which columns are divided.
const sliceCols = maxPanels * tileCols

func (p *product) blocks() int {
	return p.groups() * ((p.group*p.rows*p.cols + p.count - 1) / p.count)
}

// parts are all blocks with the first slice of the packed columns, then with the second.
func (p *product) parts() int { return p.slices * p.blocks() }

// slice is the packed columns of part i.
func (p *product) slice(i int) (from, to int) { return share(p.n, sliceCols, i/p.blocks(), p.slices) }

// block is that of part i: its first image and its rows.
func (p *product) block(i int) (image int, b block) {
	i %= p.blocks()
	image, b.from = i%p.groups()*p.group, i/p.groups()*p.count
	b.images = min(p.group, p.images-image)
	b.count = min(p.count, b.images*p.rows*p.cols-b.from)
	return image, b
}

func (p *product) part(i int, ws *Workspace) {
	image, b := p.block(i)
	if key := (tabled{p.call, b}); ws.tabled != key {
		p.borderTable(b, ws)
		ws.tabled = key
	}
	input := p.x[image*p.inImage:]
	if p.e.in != nil {
		input = p.e.in.block(input[:b.images*p.inImage], ws)
	}
	if p.slices == 1 && p.plain(p.columns) {
		next := min(p.after(i, ws.abreast)*p.group, p.images)
		last := min(next+p.group, p.images)
		ws.ahead[0], ws.ahead[1] = p.x[next*p.inImage:last*p.inImage], p.y[next*p.outImage:last*p.outImage]
	}
	from, to := p.slice(i)
	p.pass(b, p.first+from, to-from, input, p.panels[from*len(p.taps)*p.depth:], p.e, p.y, p.out+image*p.outImage, ws)
	ws.ahead = [4][]float32{}
}

// after is the part that a goroutine is likely to do after part i; one beyond the last, if none.
func (p *product) after(i, goroutines int) int {
	if p.e.sums != nil { // they take turns
		return i + goroutines
	}
	parts := p.parts()
	for seat := range goroutines {
		if _, to := share(parts, 1, seat, goroutines); i+1 == to {
			return parts
		}
	}
	return i + 1
}

// then adds the block to the sums that follow.
func (p *product) then(i int, _ []float32, s some) {
	image, b := p.block(i)
	p.e.sums.add(image*p.rows*p.cols+b.from, b.count, s)
}

func (p *product) width() int {
	if p.e.sums == nil {
		return 0
	}
	return p.columns
}
