package transformer

import (
	"math"

	"pupil/internal/kernel"
)

// AttentionLayer is a prepared [Attention]. It is immutable, and may be shared by goroutines.
type AttentionLayer struct{ a Attention }

// MLPLayer is a prepared [MLP]. It is immutable, and may be shared by goroutines.
type MLPLayer struct{ m MLP }

// Prepare returns the layer, which refers to the weights.
func (a Attention) Prepare(quantized bool) *AttentionLayer { return &AttentionLayer{a} }

// Prepare returns the layer, which refers to the weights.
func (m MLP) Prepare(quantized bool) *MLPLayer { return &MLPLayer{m} }

// Forward computes y [images, queries, width], the first tokens of each image, from x [images, tokens, width]. y may be x if queries == tokens.
func (l *AttentionLayer) Forward(images, tokens, queries int, x, y []float32, ws *Workspace) {
	a := &l.a
	width, inner := a.Query.In, a.Query.Out
	head := inner / a.Heads
	scale := float32(1 / math.Sqrt(float64(head)))
	for image := range images {
		x := x[image*tokens*width:]
		normed := grow(&ws.normed, tokens*width)
		a.Norm.Forward(tokens, x, normed)
		q, k, v := a.Query.apply(queries, normed, &ws.q, ws), a.Key.apply(tokens, normed, &ws.k, ws), a.Value.apply(tokens, normed, &ws.v, ws)
		a.rotate(q, tokens)
		a.rotate(k, tokens)
		for h := 0; h < inner; h += head {
			for first := 0; first < queries; first += 64 {
				n := min(64, queries-first)
				s, q := grow(&ws.scores, n*tokens), q[first*inner+h:]
				kernel.Gemm(false, true, n, tokens, head, q, inner, k[h:], inner, false, s, tokens, &ws.products)
				for i := range n {
					row, seen := s[i*tokens:][:tokens], tokens
					if a.Causal {
						seen = first + i + 1
					}
					softmax(row[:seen], scale)
					clear(row[seen:])
				}
				kernel.Gemm(false, false, n, head, tokens, s, tokens, v[h:], inner, false, q, inner, &ws.products)
			}
		}
		residual(x, a.Out.apply(queries, q, &ws.output, ws), a.Gain, y[image*queries*width:])
	}
}

func (a *Attention) rotate(v []float32, tokens int) {
	inner := a.Query.Out
	head := inner / a.Heads
	first := tokens - len(a.Cos)/head
	for t := first; t < len(v)/inner; t++ {
		cos, sin := a.Cos[(t-first)*head:], a.Sin[(t-first)*head:]
		for h := 0; h < inner; h += head {
			v := v[t*inner+h:]
			for i := range head / 2 {
				j := i + head/2
				v[i], v[j] = float32(v[i]*cos[i])-float32(v[j]*sin[i]), float32(v[j]*cos[j])+float32(v[i]*sin[j])
			}
		}
	}
}

func softmax(s []float32, scale float32) {
	top, sum := s[0], float32(0)
	for _, v := range s {
		top = max(top, v)
	}
	for i, v := range s {
		s[i] = float32(math.Exp(float64((v - top) * scale)))
		sum += s[i]
	}
	for i := range s {
		s[i] /= sum
	}
}

// Forward computes y from x, both [rows, width]. y may be x.
func (l *MLPLayer) Forward(rows int, x, y []float32, ws *Workspace) {
	m := &l.m
	width := m.Up.In
	for first := 0; first < rows; first += 256 {
		n := min(256, rows-first)
		normed := grow(&ws.normed, n*width)
		m.Norm.Forward(n, x[first*width:], normed)
		hidden := m.Up.apply(n, normed, &ws.q, ws)
		if m.Gate.Weight != nil {
			for i, v := range m.Gate.apply(n, normed, &ws.k, ws) {
				hidden[i] *= m.Act.of(v)
			}
		} else {
			for i, v := range hidden {
				hidden[i] = m.Act.of(v)
			}
		}
		residual(x[first*width:], m.Down.apply(n, hidden, &ws.output, ws), m.Gain, y[first*width:])
	}
}

func (a Activation) of(v float32) float32 {
	x := float64(v)
	switch a {
	case GELU:
		return float32(x / 2 * (1 + math.Erf(x/math.Sqrt2)))
	case GELUTanh:
		return float32(x / 2 * (1 + math.Tanh(math.Sqrt(2/math.Pi)*(x+0.044715*x*x*x))))
	case QuickGELU:
		return float32(x / (1 + math.Exp(-1.702*x)))
	}
	return float32(x / (1 + math.Exp(-x)))
}

// Forward normalizes x into y, both [rows, width]. y may be x.
func (n Norm) Forward(rows int, x, y []float32) {
	width := len(n.Scale)
	for r := range rows {
		x, y := x[r*width:][:width], y[r*width:][:width]
		var mean, squares float64
		for _, v := range x {
			mean += float64(v)
		}
		mean /= float64(width)
		for _, v := range x {
			squares += float64((float64(v) - mean) * (float64(v) - mean))
		}
		inverse := 1 / math.Sqrt(squares/float64(width)+float64(n.Epsilon))
		for i, v := range x {
			y[i] = float32(float32((float64(v)-mean)*inverse)*n.Scale[i]) + n.Shift[i]
		}
	}
}

func (l *Linear) apply(rows int, x []float32, memory *[]float32, ws *Workspace) []float32 {
	y := grow(memory, rows*l.Out)
	for r := range rows {
		copy(y[r*l.Out:], l.Bias)
	}
	kernel.Gemm(false, true, rows, l.Out, l.In, x, l.In, l.Weight, l.In, l.Bias != nil, y, l.Out, &ws.products)
	return y
}

func residual(x, branch, gain, y []float32) {
	for i, v := range branch {
		if gain != nil {
			v = float32(v * gain[i%len(gain)])
		}
		y[i] = x[i] + v
	}
}

func grow(s *[]float32, n int) []float32 {
	if cap(*s) < n {
		*s = make([]float32, n)
	}
	return (*s)[:n]
}
