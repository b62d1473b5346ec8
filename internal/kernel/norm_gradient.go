package kernel

import "fmt"

// NormGradient gathers, while a convolution's data gradient is written, what the batch norm before the convolution needs
// of it, so that the norm's backward pass reads it once. The zero value is ready; it is reused without allocation.
type NormGradient struct {
	c      int
	done   []int // rows whose sums are there, by share of the channels
	act    Activation
	strips []strip
	x, dz  []float32

	applied bool // dz is the gradient of the norm's input already
}

// begin starts the sums of a norm whose input was x; dz is where the gradient of its output appears.
func (s *NormGradient) begin(function string, n *Norm, rows, c int, x, dz []float32) {
	if n == nil || n.c != c {
		panic(fmt.Sprintf("kernel: %s: no norm of %d channels", function, c))
	}
	checkLen(function, "x", len(x), rows*c)
	copy(grow(&s.strips, len(n.strips)), n.strips)
	for i := range s.strips {
		s.strips[i].sums, s.strips[i].products = [stripWidth]float64{}, [stripWidth]float64{}
	}
	s.c, s.act, s.applied = c, n.act, false
	clear(grow(&s.done, max(c/lineWidth, 1)))
	s.x, s.dz = x[:rows*c], dz[:rows*c]
}

// add turns the gradient of rows first..first+rows into that of the activation's input, and adds it to the sums.
func (s *NormGradient) add(first, rows int, of some) { s.addFrom(s.dz, first, rows, of) }

// addFrom is add with the gradient in dy.
func (s *NormGradient) addFrom(dy []float32, first, rows int, of some) {
	block := callRows(s.c)
	from, to := of.of(s.c)
	for r := first; r < first+rows; r += block {
		at, n := r*s.c+from, min(block, first+rows-r)
		normBackwardSums(n, to-from, s.c, s.x[at:], dy[at:], s.strips[from/stripWidth:], s.act, s.dz[at:])
	}
}

func (s *NormGradient) upTo(to int, of some) {
	done := &s.done[of.k]
	if rows := len(s.dz) / s.c; to < rows {
		if to-*done < momentsRows {
			return
		}
		to -= to % groupRows
	}
	s.add(*done, to-*done, of)
	*done = to
}

// ConvBackwardDataNorm is ConvBackwardData where the convolution's input was n(x), x [N, H, W, C]: it overwrites dz by
// the gradient of what n gives to its activation, and s by its sums. Finish and Apply follow.
func ConvBackwardDataNorm(g Conv, dy, w []float32, n *Norm, x, dz []float32, s *NormGradient, ws *Workspace) {
	const function = "ConvBackwardDataNorm"
	g.checkDense(function, "dz", "w", "dy", dz, w, dy)
	pixels := g.N * g.H * g.W
	s.begin(function, n, pixels, g.C, x, dz)
	l := g.backward(0, 0, ws)
	if g.Stride > 1 || g.C > l.wide() {
		ConvBackwardData(g, dy, w, dz, ws)
		s.gather(s.dz, ws)
		return
	}
	e := follow{rows: max(momentsValues/g.C/momentsRows*momentsRows, momentsRows), sums: s}
	l.multiply(dy, right{values: w, ld: g.K, transposed: true}, g.C, e, dz, ws)
}

// DepthwiseBackwardDataNorm is DepthwiseBackwardData where the convolution's input was n(x), x [N, H, W, C]: it
// overwrites dz by the gradient of what n gives to its activation, and s by its sums. Finish and Apply follow.
// Together they give the bits of DepthwiseBackwardData and a batch norm's plain backward pass.
func DepthwiseBackwardDataNorm(g Conv, dy, w []float32, n *Norm, x, dz []float32, s *NormGradient, ws *Workspace) {
	const function = "DepthwiseBackwardDataNorm"
	g.checkDepthwise(function, "dz", "w", "dy", dz, w, dy)
	s.begin(function, n, g.N*g.H*g.W, g.C, x, dz)
	d := g.depthwiseBackward()
	d.run(dy, w, dz, s, ws)
}

// Gather takes the sums of a batch norm's backward pass where no convolution gathered them: n was applied to x, whose
// output's gradient is dy. dz, which may be dy, is overwritten by the gradient of what n gives to its activation; without
// an activation it must be dy, and is left alone.
func (s *NormGradient) Gather(n *Norm, x, dy, dz []float32, ws *Workspace) {
	rows := len(dy) / n.c
	if n.act == Identity && rows > 0 && &dz[0] != &dy[0] {
		panic("kernel: Gather: without an activation dz is dy")
	}
	checkLen("Gather", "dz", len(dz), len(dy))
	s.begin("Gather", n, rows, n.c, x, dz)
	s.gather(dy, ws)
}

func (s *NormGradient) gather(dy []float32, ws *Workspace) {
	ws.normSums = normSumsTask{s, dy}
	ws.divide(&ws.normSums, (s.c+lineWidth-1)/lineWidth, len(s.dz)*elementwise)
	ws.normSums = normSumsTask{}
}

// elementwise is about how many multiplications of a product a value of what is limited by memory takes.
const elementwise = 32

// normSumsTask is Gather, whose channels are divided.
type normSumsTask struct {
	*NormGradient
	dy []float32
}

func (s *normSumsTask) part(i int, ws *Workspace) {
	s.addFrom(s.dy, 0, len(s.dz)/s.c, some{i, ws.abreast})
}

// Finish turns the sums into the gradients dgamma and dbeta [c] of the norm's parameters. invStd [c] is what the norm's
// statistics gave. The gradient of the norm's input is then known pixel by pixel, from x and dz, which must stay as they
// are: Apply writes it, ConvBackward and DepthwiseBackward make it as they read.
func (s *NormGradient) Finish(invStd, dgamma, dbeta []float32) {
	for _, v := range [...][]float32{invStd, dgamma, dbeta} {
		checkLen("Finish", "a statistic or gradient", len(v), s.c)
	}
	gradients(s.strips, len(s.dz)/max(s.c, 1), 0, s.c, invStd, dgamma, dbeta)
}

// FinishFixed is Finish for a norm from Fix, whose statistics do not depend on its input.
func (s *NormGradient) FinishFixed(invStd, dgamma, dbeta []float32) {
	s.Finish(invStd, dgamma, dbeta)
	for i := range s.strips {
		clear(s.strips[i].slope[:])
		clear(s.strips[i].offset[:])
		if s.applied {
			s.strips[i].scale = noNorm[0].scale
		}
	}
	s.x = s.dz // x is multiplied by 0 now, so it need not come from memory
}

// Apply overwrites dx, which may be dz, by the gradient of the norm's input.
func (s *NormGradient) Apply(dx []float32) {
	s.ApplyRows(0, len(s.dz)/max(s.c, 1), dx)
}

// ApplyRows is Apply for some rows, the first of which dx begins with.
func (s *NormGradient) ApplyRows(first, rows int, dx []float32) {
	checkLen("ApplyRows", "dx", len(dx), rows*s.c)
	checkLen("ApplyRows", "the gathered gradient", len(s.dz), (first+rows)*s.c)
	block := callRows(s.c)
	for r := 0; r < rows; r += block {
		at := (first + r) * s.c
		normBackwardApply(min(block, rows-r), s.c, s.c, s.x[at:], s.dz[at:], s.strips, dx[r*s.c:])
	}
}

// rows returns some rows of the gradient of the norm's input.
func (s *NormGradient) rows(first, rows int, ws *Workspace) []float32 {
	if s.applied {
		return s.dz[first*s.c:][:rows*s.c]
	}
	dx := grow(&ws.gradient, rows*s.c)
	s.ApplyRows(first, rows, dx)
	return dx
}
