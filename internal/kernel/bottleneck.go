package kernel

import "fmt"

// Bottleneck is a frozen block of a MobileNet: a pointwise convolution expands the channels, a depthwise one filters them, and another pointwise one
// projects them.
type Bottleneck struct {
	Depthwise       Conv
	Expand, Project *Packed
	Filters         []float32 // [R, S, C]

	Expanded, Filtered, Projected Epilogue // only the last one may have a residual
}

// BottleneckPays reports whether BottleneckForward around this depthwise convolution is faster than three calls: if an expanded image does not fit into
// the second cache, and each goroutine gets several rows, since neighbours both expand those between them.
func (g Conv) BottleneckPays(ws *Workspace) bool {
	const cached, rows = 1 << 17, 4
	oh, _ := g.Out()
	return g.H*g.W*g.C > cached && g.N*oh >= rows*cap(ws.places)
}

// BottleneckForward computes the block's output y of images x, with the bits of ConvForwardPacked, DepthwiseForwardThen and ConvForwardPacked. A band of
// rows at a time goes through all three, so the expanded channels never leave the cache of the core that made them. y does not overlap x.
func BottleneckForward(b Bottleneck, x, y []float32, ws *Workspace) {
	b.check(x, y)
	g, t := b.Depthwise, &ws.bottleneck
	*t = bottleneckTask{b, g.frozenDepthwise(b.Filters, b.Filtered.Shift, b.Filtered.Act, ws), x, y}
	ws.divide(t, g.N*t.outRows, g.N*g.H*g.W*g.C*(b.Expand.k+elementwise))
	*t = bottleneckTask{}
}

func (b *Bottleneck) check(x, y []float32) {
	const function = "BottleneckForward"
	g := b.Depthwise
	g.check(function)
	if g.K != g.C || g.Pad+g.PadEnd >= g.R || b.Expand.n != g.C || b.Project.k != g.C {
		panic(fmt.Sprintf("kernel: %s: %d channels are expanded and %d projected for the geometry %+v", function, b.Expand.n, b.Project.k, g))
	}
	oh, ow := g.Out()
	checkLen(function, "x", len(x), g.N*g.H*g.W*b.Expand.k)
	checkLen(function, "Filters", len(b.Filters), g.R*g.S*g.C)
	checkLen(function, "y", len(y), g.N*oh*ow*b.Project.n)
	b.Expanded.check(function, g.C, 0)
	b.Filtered.check(function, g.C, 0)
	b.Projected.check(function, b.Project.n, g.N*oh*ow*b.Project.n)
}

// bottleneckTask gives each goroutine a share of the rows of all images.
type bottleneckTask struct {
	Bottleneck
	frozenDepthwise
	x, y []float32
}

func (t *bottleneckTask) part(i int, ws *Workspace) {
	from, to := share(t.N*t.outRows, 1, i, ws.abreast)
	for n := from / t.outRows; n*t.outRows < to; n++ {
		t.image(n, max(from-n*t.outRows, 0), min(to-n*t.outRows, t.outRows), ws)
	}
}

// image computes some rows of the output of image n.
func (t *bottleneckTask) image(n, from, to int, ws *Workspace) {
	const values, unit = 1 << 15, tileRows / 2 // of a band; so many rows of an even width fill whole tiles
	c, k, inRow, outRow := t.Expand.k, t.Project.n, t.W*t.C, t.outCols*t.C
	band := max(values/(inRow*t.Stride*unit), 1) * unit
	expanded, filtered := grow(&ws.input, ((band-1)*t.Stride+t.R)*inRow), grow(&ws.normed, band*outRow)
	first, last := 0, 0 // the rows of the input that are expanded
	for o := from; o < to; o += band {
		rows := min(band, to-o)
		top, bottom := max(o*t.Stride-t.Pad, 0), min((o+rows-1)*t.Stride-t.Pad+t.R, t.H)
		kept := max(last-top, 0)
		copy(expanded, expanded[(last-kept-first)*inRow:][:kept*inRow])
		GemmPacked((bottom-top-kept)*t.W, t.x[(n*t.H+top+kept)*t.W*c:], c, t.Expand, t.Expanded, expanded[kept*inRow:], t.C, ws.inner())
		first, last = top, bottom

		for r := range rows {
			t.row(o+r, expanded, first, filtered[r*outRow:])
		}

		e, at := t.Projected, (n*t.outRows+o)*t.outCols*k
		if e.Residual != nil {
			e.Residual = e.Residual[at:]
		}
		GemmPacked(rows*t.outCols, filtered, t.C, t.Project, e, t.y[at:], k, ws.inner())
	}
}
