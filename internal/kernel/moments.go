package kernel

import (
	"fmt"
	"math"
)

// Moments are the sums over the rows of a tensor [rows, c] from which batch norm takes its statistics. A convolution
// gathers them while what it writes is still in a near cache, so that batch norm reads its input once. The zero value is
// ready; it is reused without allocation, and belongs to one goroutine at a time.
type Moments struct {
	c      int
	done   []int // rows that were added, by share of the channels
	strips []strip
	y      []float32
}

// begin starts the sums of the rows of y, of c channels.
func (m *Moments) begin(c int, y []float32) {
	clear(grow(&m.strips, (c+stripWidth-1)/stripWidth))
	clear(grow(&m.done, max(c/lineWidth, 1)))
	m.c, m.y = c, y
}

func (m *Moments) add(first, rows int, s some) { m.addFrom(m.y[first*m.c:][:rows*m.c], s) }

// addFrom adds rows that are in y. The first one is what all others are compared with.
func (m *Moments) addFrom(y []float32, s some) {
	rows := len(y) / m.c
	from, to := s.of(m.c)
	if m.done[s.k] == 0 && rows > 0 {
		for c := from; c < to; c += stripWidth {
			copy(m.strips[c/stripWidth].mean[:], y[c:to])
		}
	}
	m.done[s.k] += rows
	block := callRows(m.c)
	for r := 0; r < rows; r += block {
		normSums(min(block, rows-r), to-from, m.c, y[r*m.c+from:], m.strips[from/stripWidth:])
	}
}

// momentsRows is how many rows are worth a call.
const momentsRows = 16 * groupRows

func (m *Moments) upTo(to int, s some) {
	done := m.done[s.k]
	if to < len(m.y)/m.c {
		if to-done < momentsRows {
			return
		}
		to -= to % groupRows
	}
	m.add(done, to-done, s)
}

// momentsTask adds all rows, with the channels divided.
type momentsTask struct{ *Moments }

func (m *momentsTask) part(i int, ws *Workspace) { m.addFrom(m.y, some{i, ws.abreast}) }

func (m *Moments) gather(ws *Workspace) {
	ws.moments = momentsTask{m}
	ws.divide(&ws.moments, m.c/lineWidth, len(m.y)*elementwise)
	ws.moments = momentsTask{}
}

// Norm is a batch norm with its activation, ready to be applied: y = act((x - mean) * scale + shift). The functions that
// take one apply it, as they read, to an input that was never written: what a layer leaves in memory is then its
// convolution's output alone. The zero value is for Moments.Norm to fill; a Norm is read by one or more goroutines, and
// written by one.
type Norm struct {
	c      int
	act    Activation
	strips []strip
}

// Norm takes the statistics of the rows whose moments were gathered: it overwrites mean,
// invStd and variance [c], and n by the norm with gamma and beta [c]. Without rows it leaves the statistics alone.
func (m *Moments) Norm(gamma, beta []float32, eps float32, act Activation, mean, invStd, variance []float32, n *Norm) {
	const function = "Norm"
	act.checkAfterNorm(function)
	for _, v := range [...][]float32{gamma, beta, mean, invStd, variance} {
		checkLen(function, "a parameter or statistic", len(v), m.c)
	}
	n.c, n.act = m.c, act
	copy(grow(&n.strips, len(m.strips)), m.strips)
	if len(m.y) == 0 {
		return
	}
	statistics(n.strips, len(m.y)/m.c, 0, m.c, gamma, beta, eps, mean, invStd, variance)
}

// Fix makes n the norm with given statistics, as in inference, and overwrites invStd [c].
func (n *Norm) Fix(gamma, beta, mean, variance []float32, eps float32, act Activation, invStd []float32) {
	n.c, n.act = len(gamma), act
	act.checkAfterNorm("Fix")
	clear(grow(&n.strips, (n.c+stripWidth-1)/stripWidth))
	for k := range n.c {
		s, i := of(n.strips, k)
		invStd[k] = float32(1 / math.Sqrt(float64(variance[k])+float64(eps)))
		s.mean[i], s.scale[i], s.shift[i] = mean[k], normScale(gamma[k], invStd[k]), beta[k]
	}
}

// Apply computes y = act((x - mean) * scale + shift) for rows of x. y may be x.
func (n *Norm) Apply(x, y []float32) {
	checkLen("Apply", "y", len(y), len(x))
	rows, block := len(x)/n.c, callRows(n.c)
	for r := 0; r < rows; r += block {
		normApply(min(block, rows-r), n.c, n.c, x[r*n.c:], n.strips, n.act, y[r*n.c:])
	}
}

// block returns a copy of x with the norm applied.
func (n *Norm) block(x []float32, ws *Workspace) []float32 {
	y := grow(&ws.normed, len(x))
	n.Apply(x, y)
	return y
}

// check panics when a norm, which may be nil, is not one of c channels.
func (n *Norm) check(function string, c int) {
	if n != nil && n.c != c {
		panic(fmt.Sprintf("kernel: %s: a norm of %d channels for %d", function, n.c, c))
	}
}

// Pointwise reports whether each output pixel sees the one input pixel at its place.
func (g Conv) Pointwise() bool {
	return g.R == 1 && g.S == 1 && g.Stride == 1 && g.Pad == 0 && g.PadEnd == 0
}

// normed returns what a convolution reads: x itself and the norm where it is applied block by block, or else all of x
// with the norm applied.
func (g Conv) normed(x []float32, in *Norm, ws *Workspace) ([]float32, *Norm) {
	if in == nil || g.Pointwise() {
		return x, in
	}
	return in.block(x[:g.N*g.H*g.W*g.C], ws), nil
}

// ConvForwardNorm is ConvForward of in(x), and overwrites m by the sums over the pixels of y. in and m may be nil. The
// results are those of Apply and ConvForward, bit for bit; only pointwise convolutions save the memory of in(x).
func ConvForwardNorm(g Conv, x []float32, in *Norm, w, y []float32, m *Moments, ws *Workspace) {
	const function = "ConvForwardNorm"
	g.checkDense(function, "x", "w", "y", x, w, y)
	in.check(function, g.C)
	x, in = g.normed(x, in, ws)
	l, x := g.forward(x, ws)
	e := follow{in: in, rows: max(momentsValues/g.K/momentsRows*momentsRows, momentsRows)}
	pixels := l.images * l.rows * l.cols
	gather := m != nil && g.K <= l.wide()
	if m != nil {
		m.begin(g.K, y[:pixels*g.K])
	}
	if gather {
		e.sums = m
	}
	l.multiply(x, right{values: w, ld: g.K}, g.K, e, y, ws)
	if m != nil && !gather {
		m.gather(ws)
	}
}

// momentsValues is how many values of an output are written before they are summed.
const momentsValues = 1 << 15

// ConvBackwardWeightsNorm is ConvBackwardWeights of in(x). in may be nil.
func ConvBackwardWeightsNorm(g Conv, x []float32, in *Norm, dy, dw []float32, ws *Workspace) {
	const function = "ConvBackwardWeightsNorm"
	g.checkDense(function, "x", "dw", "dy", x, dw, dy)
	in.check(function, g.C)
	x, in = g.normed(x, in, ws)
	l, x := g.forward(x, ws)
	l.gradient(x, in, dy, g.K, dw, ws)
}

// DepthwiseForwardNorm is the depthwise convolution of in(x), and overwrites m by the sums over the pixels of y. in and m may be
// nil.
func DepthwiseForwardNorm(g Conv, x []float32, in *Norm, w, y []float32, m *Moments, ws *Workspace) {
	const function = "DepthwiseForwardNorm"
	g.checkDepthwise(function, "x", "w", "y", x, w, y)
	in.check(function, g.C)
	d := g.depthwise()
	d.in = in
	var s sums
	if m != nil {
		m.begin(g.C, y[:d.images*d.outRows*d.outCols*g.C])
		s = m
	}
	if in != nil && g.banded() {
		g.bandForward(x, in, w, y, m, ws)
		return
	}
	d.run(x, w, y, s, ws)
}

// DepthwiseBackwardWeightsNorm overwrites dw by the gradient of DepthwiseForwardNorm with respect to w. in may be nil.
func DepthwiseBackwardWeightsNorm(g Conv, x []float32, in *Norm, dy, dw []float32, ws *Workspace) {
	const function = "DepthwiseBackwardWeightsNorm"
	g.checkDepthwise(function, "x", "dw", "dy", x, dw, dy)
	in.check(function, g.C)
	d := g.depthwise()
	d.in = in
	d.gradient(x, dy, dw[:g.R*g.S*g.C], ws)
}
