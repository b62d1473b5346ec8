package transformer

import (
	"fmt"
	"math"
)

// Forward normalizes x into y, both [rows, width]. y may be x.
func (n Norm) Forward(rows int, x, y []float32) {
	width := len(n.Scale)
	n.check(width)
	checkLen("x", x, rows*width)
	checkLen("y", y, rows*width)
	for r := range rows {
		x, y := x[r*width:][:width], y[r*width:][:width]
		var mean, squares float64
		for _, v := range x {
			mean += float64(v)
		}
		mean /= float64(width)
		for _, v := range x {
			d := float64(v) - mean
			squares += float64(d * d)
		}
		centre, inverse := float32(mean), float32(1/math.Sqrt(squares/float64(width)+float64(n.Epsilon)))
		for i, v := range x {
			y[i] = float32((v-centre)*inverse*n.Scale[i]) + n.Shift[i]
		}
	}
}

func (n Norm) check(width int) {
	if len(n.Scale) != width || len(n.Shift) != width {
		panic(fmt.Sprintf("transformer: a norm of %d channels has %d scales and %d shifts", width, len(n.Scale), len(n.Shift)))
	}
}

// read returns the first strips of x [rows, width], normalized and then quantized by q.
func (n Norm) read(x []float32, count int, q *quantizer, s *scratch) strips {
	width := len(n.Scale)
	if q == nil {
		m := newStrips(&s.input, count, width)
		for i := range count {
			n.load(m.some(i, 1), x[i*lanes*width:])
		}
		return m
	}
	m, blocks := newStrips(&s.hidden, 1, width), newBlocks(&s.input, count, width)
	for i := range count {
		n.load(m, x[i*lanes*width:])
		q.roundInputs(blocks.some(i, 1), m, 0, s)
	}
	return blocks
}

func (n Norm) load(strip strips, x []float32) {
	strip.load(x)
	normalize(strip.strip(0), n.Scale, n.Shift, n.Epsilon)
}

// fold leaves the norm's scale and shift to the quantized layers that read it.
func (n *Norm) fold() input {
	in := plainInput(len(n.Scale))
	in.scale, in.shift, n.Scale, n.Shift = n.Scale, n.Shift, in.scale, in.shift
	return in
}
