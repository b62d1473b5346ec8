package transformer

import "math"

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
	checkLen("Norm.Scale", n.Scale, width)
	checkLen("Norm.Shift", n.Shift, width)
}

// load fills m with the first rows of x, normalized.
func (n Norm) load(m strips, x []float32) {
	for i := range m.count {
		m.some(i, 1).load(x[i*lanes*m.channels:])
		normalize(m.strip(i), n.Scale[:m.channels], n.Shift[:m.channels], n.Epsilon)
	}
}
