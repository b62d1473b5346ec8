package kernel

import "fmt"

// Backward is the backward pass of a convolution between two batch norms, which goes over the tensors once: what is read
// for the weight gradient is read for the data gradient too.
type Backward struct {
	After *NormGradient // of the norm behind the convolution, finished: it gives the gradient of the convolution's output

	X  []float32 // the convolution's input, or what the norm before gave it of
	In *Norm     // that is applied to X; nil: none

	W []float32
	// DX is overwritten by the gradient of the convolution's input, with S of what In gives to its activation. Where it has
	// the shape of the output (at stride 1), it may take the place of the dz of After, or of what that norm was given, unless a Sandwich made dz
	// or the norm is a bias.
	DX []float32
	S  *NormGradient // overwritten by the sums of In; nil: they are not wanted
	DW []float32     // overwritten
}

// Fused reports whether ConvBackward, or DepthwiseBackward, handles the geometry. Others need the gradient of the convolution's output in memory.
func (g Conv) Fused(depthwise bool) bool {
	if depthwise {
		return g.banded()
	}
	return g.Pointwise()
}

func (b *Backward) check(function string, g Conv, depthwise bool) {
	if !g.Fused(depthwise) || b.After.c != g.K || b.S != nil && b.In == nil {
		panic(fmt.Sprintf("kernel: %s: not for the geometry %+v with a norm of %d channels", function, g, b.After.c))
	}
	b.In.check(function, g.C)
	oh, ow := g.Out()
	if len(b.After.dz) != g.N*oh*ow*g.K {
		panic(fmt.Sprintf("kernel: %s: the gradient has %d values, its shape needs %d", function, len(b.After.dz), g.N*oh*ow*g.K))
	}
	pixels := g.N * g.H * g.W
	checkLen(function, "DX", len(b.DX), pixels*g.C)
	if b.S != nil {
		b.S.begin(function, b.In, pixels, g.C, b.X, b.DX)
	}
}

// ConvBackward computes, of a pointwise convolution, what ConvBackwardWeightsNorm and ConvBackwardDataNorm (or
// ConvBackwardData) do.
func ConvBackward(g Conv, b *Backward, ws *Workspace) {
	const function = "ConvBackward"
	b.check(function, g, false)
	pixels := g.N * g.H * g.W
	checkLen(function, "X", len(b.X), pixels*g.C)
	checkLen(function, "W", len(b.W), g.C*g.K)
	checkLen(function, "DW", len(b.DW), g.C*g.K)
	if pixels == 0 {
		clear(b.DW[:g.C*g.K])
		return
	}
	blocks, work := (pixels+pixelBlock-1)/pixelBlock, 2*pixels*g.C*g.K
	if n := 1 + ws.call(pixels/tileRows, work); (blocks+n-1)/n*n*4 > blocks*5 {
		b.inTurn(g, pixels, ws)
		return
	}
	panels := grow(&ws.filters, (g.C+tileCols-1)/tileCols*tileCols*g.K)
	right{values: b.W, ld: g.K, transposed: true}.packShared(append(grow(&ws.taps, 1)[:0], tap{}), g.K, 0, g.C, panels, ws)
	ws.calls++
	ws.pointwiseBackward = pointwiseBackward{Backward: *b, g: g, pixels: pixels, panels: panels, call: ws.calls}
	ws.do(&ws.pointwiseBackward, blocks, work)
	ws.pointwiseBackward = pointwiseBackward{}
}

// inTurn computes one gradient after the other, for blocks that cannot be divided evenly among the goroutines that are there.
func (b *Backward) inTurn(g Conv, pixels int, ws *Workspace) {
	in := &ws.backwardInputs
	*in = backwardInputs{Backward: *b, pixels: pixels, x: b.X, dy: grow(&ws.gradient, pixels*g.K)}
	if b.In != nil {
		in.x = grow(&ws.normed, pixels*g.C)
	}
	ws.divide(in, pixels, pixels*(g.C+g.K)*elementwise)
	x, dy := in.x, in.dy
	*in = backwardInputs{}
	ConvBackwardData(g, dy, b.W, b.DX, ws)
	if b.S != nil {
		b.S.gather(b.S.dz, ws)
	}
	ConvBackwardWeights(g, x, dy, b.DW, ws)
}

// backwardInputs writes what the norms on both sides of a pointwise convolution give to its gradients.
type backwardInputs struct {
	Backward
	pixels int
	x, dy  []float32
}

func (b *backwardInputs) part(i int, ws *Workspace) {
	from, to := share(b.pixels, 1, i, ws.abreast)
	b.After.ApplyRows(from, to-from, b.dy[from*b.After.c:])
	if b.In != nil {
		b.In.Apply(b.X[from*b.In.c:to*b.In.c], b.x[from*b.In.c:])
	}
}

// pointwiseBackward is ConvBackward by blocks of pixels, which stay in a near cache meanwhile.
type pointwiseBackward struct {
	Backward
	g      Conv
	pixels int
	panels []float32 // the filters, for the data gradient
	call   int       // distinguishes its tables from those of others
}

func (p *pointwiseBackward) part(i int, ws *Workspace) {
	g, first := p.g, i*pixelBlock
	rows := min(pixelBlock, p.pixels-first)
	data := matrix(rows, g.K, g.K, g.C, append(grow(&ws.taps, 1)[:0], tap{}))
	if key := (tabled{p.call, block{rows, 0, rows}}); ws.tabled != key {
		data.table(key.block, ws)
		ws.swapTables()
		ws.tabled = key
	}
	dy := p.After.rows(first, rows, ws)
	x := p.X[first*g.C:][:rows*g.C]
	if p.In != nil {
		x = p.In.block(x, ws)
	}
	dw, accumulate := p.DW, first > 0
	if ws.abreast > 1 { // then adds it
		dw, accumulate = ws.keep(i, g.C*g.K), false
	}
	ws.ahead = p.coming(g, first+ws.abreast*pixelBlock, rows)
	transposedMatrix(x, g.C, rows, g.C, &ws.offsets).multiply(right{values: dy, ld: g.K}, g.K, accumulate, dw, g.K, ws)
	ws.swapTables()
	data.pass(block{rows, 0, rows}, 0, g.C, dy, p.panels, follow{}, p.DX, first*g.C, ws)
	ws.swapTables()
	ws.ahead = [4][]float32{}
}

func (p *pointwiseBackward) then(i int, sums []float32, s some) {
	first := i * pixelBlock
	addKept(i, sums, p.DW, s)
	if p.S != nil {
		p.S.add(first, min(pixelBlock, p.pixels-first), s)
	}
}

func (p *pointwiseBackward) width() int { return p.g.C }

// coming is what will be read for some pixels, and written: a line of the cache is read before its values are.
func (b *Backward) coming(g Conv, first, rows int) [4][]float32 {
	first = min(first, g.N*g.H*g.W)
	rows = min(rows, g.N*g.H*g.W-first)
	return [4][]float32{
		b.After.dz[first*g.K:][:rows*g.K], b.After.x[first*g.K:][:rows*g.K], b.X[first*g.C:][:rows*g.C],
		b.DX[first*g.C:][:rows*g.C],
	}
}

// swapTables puts the tables of a second product aside, or back.
func (ws *Workspace) swapTables() {
	ws.offsets, ws.otherOffsets = ws.otherOffsets, ws.offsets
	ws.outputs, ws.otherOutputs = ws.otherOutputs, ws.outputs
}

// DepthwiseBackward computes, of a depthwise convolution behind a norm, what DepthwiseBackwardWeightsNorm and
// DepthwiseBackwardDataNorm do.
func DepthwiseBackward(g Conv, b *Backward, ws *Workspace) {
	const function = "DepthwiseBackward"
	if b.In == nil || b.S == nil {
		panic("kernel: " + function + ": it is for a convolution behind a norm")
	}
	b.check(function, g, true)
	taps := g.R * g.S
	checkLen(function, "W", len(b.W), taps*g.C)
	checkLen(function, "DW", len(b.DW), taps*g.C)
	filters, total := g.filterBlocks(bandWidth(g.C), b.W, g.Stride == 1, ws), grow(&ws.gathered, taps*g.C)
	clear(total)
	ws.calls++
	ws.bandedBackward = bandedBackward{Backward: *b, g: g, filters: filters, total: total, call: ws.calls}
	oh, ow := g.Out()
	ws.do(&ws.bandedBackward, g.N, 2*g.N*oh*ow*taps*g.C)
	ws.bandedBackward = bandedBackward{}
	g.filterOf(bandWidth(g.C), total, b.DW)
}

// bandedBackward is DepthwiseBackward by bands, image by image.
type bandedBackward struct {
	Backward
	g       Conv
	filters []float32 // for the data gradient
	total   []float32 // of the weight gradient, in blocks as a band has them
	call    int       // distinguishes its bands from those of others
}

// part goes over an image, by a few rows of the output's gradient at a time.
func (p *bandedBackward) part(n int, ws *Workspace) {
	g := p.g
	oh, ow := g.Out()
	rows, c := g.bandRows(), g.C
	if ws.tabled.call != p.call {
		ws.in, ws.tabled = g.newBand(&ws.normed, (rows-1)*g.Stride+g.R, g.H, g.W), tabled{call: p.call}
		ws.out = g.newBand(&ws.gradient, rows+2*g.Pad, oh, ow)
	}
	in, out := &ws.in, &ws.out
	in.laid, out.laid = 0, 0
	sums := ws.keep(n, len(p.total))
	clear(sums)
	x := p.X[n*g.H*g.W*c:][:g.H*g.W*c]
	done := 0 // rows of the data gradient
	for o := 0; o < oh; o += rows {
		count := min(rows, oh-o)
		in.layNorm((o+count-1)*g.Stride+g.Pad+1, x, p.In)
		out.layGradient(o+count, n*oh*ow, p.After)
		dyRows := grow(&ws.outputs, count)
		for i := range dyRows {
			dyRows[i] = out.at(o+i) + out.margin
		}
		depthwiseBandSums(g.R, c/out.lanes, count, ow, in.values, g.inputTable(in, o, count, &ws.offsets), in.block, g.Stride,
			out.values, dyRows, out.block, sums, in.next(p.X, n*g.H*g.W, rows*g.Stride))
		to := (o+count)*g.Stride - g.Pad // rows that need no later gradient
		if o+count == oh {
			to = g.H
		}
		if to > done {
			p.dataRows(out, n, done, to, ws)
			if ws.abreast == 1 { // while they are in a near cache
				p.S.upTo((n*g.H+to)*g.W, all)
			}
		}
		done = max(done, to)
	}
}

func (p *bandedBackward) then(n int, sums []float32, s some) {
	from, to := s.of(len(sums))
	add(sums[from:to], p.total[from:to], p.total[from:to])
	p.S.upTo((n+1)*p.g.H*p.g.W, s)
}

func (p *bandedBackward) width() int { return p.g.C }

// dataRows computes rows first..to of the data gradient of image n.
func (p *bandedBackward) dataRows(out *band, n, first, to int, ws *Workspace) {
	c, rows, at := p.g.C, to-first, (n*p.g.H+first)*p.g.W*p.g.C
	pixel, coming := n*out.rows*out.cols, p.g.bandRows()
	dz, x := out.next(p.After.dz, pixel, coming), out.next(p.After.x, pixel, coming)
	if p.g.Stride == 1 {
		table := p.g.inputTable(out, first, rows, &ws.offsets)
		depthwiseBand(p.g.R, c/out.lanes, rows, p.g.W, out.values, table, out.block, 1, p.filters, p.DX[at:], p.g.W*c, c, dz, x)
		return
	}
	table := grow(&ws.offsets, 2*rows)
	for i := range rows {
		h := first + i
		table[2*i], table[2*i+1] = out.at(h/2)+out.margin, -1
		if h%2 == 1 {
			table[2*i+1] = out.at(h/2+1) + out.margin
		}
	}
	depthwiseBandSpread(c/out.lanes, rows, p.g.W, out.values, table, out.block, p.filters, p.DX[at:], p.g.W*c, c, dz, x)
}
