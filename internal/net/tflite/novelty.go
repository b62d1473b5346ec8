package tflite

import (
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// row is a tensor of float32 [1, width].
type row struct{ tensor, width int }

// arithmetic is an encode.Arithmetic. It computes in float32 also in a rounded graph, where it stores its one large matrix in float16.
type arithmetic struct{ *writer }

func (w *writer) score() row {
	return encode.Score(arithmetic{w}, w.Refusal.Detector, w.row(w.net.Value(graph.Pooled), "novelty/features"))
}

// apply writes an operator of version 1 that gives a row.
func (w *writer) apply(name string, width int, kind operator, o options, in ...int) row {
	out := w.tensor(name, []int{1, width}, typeFloat32, nil, nil)
	w.operator(kind, 1, in, out, o)
	return row{out, width}
}

func (a arithmetic) constant(name string, values ...float32) int {
	return a.tensor(name, []int{len(values)}, typeFloat32, encode.Float32(values), nil)
}

func (a arithmetic) Linear(name string, x row, weights, bias []float32) row {
	return a.connect(name, x, weights, bias, (a.Half || a.net.Roundings != nil) && len(bias) > 1)
}

// connect writes a linear layer with constant weights, which half stores in float16.
func (a arithmetic) connect(name string, x row, weights, bias []float32, half bool) row {
	matrix := a.floats(name+"/weight", []int{len(bias), x.width}, weights, half)
	return a.apply(name, len(bias), opFullyConnected, options{8, nil}, x.tensor, matrix, a.constant(name+"/bias", bias...))
}

func (a arithmetic) Multiply(name string, x, y row) row {
	return a.apply(name, x.width, opMul, options{21, nil}, x.tensor, y.tensor)
}

func (a arithmetic) Subtract(name string, x, y row) row {
	return a.apply(name, x.width, opSub, options{28, nil}, x.tensor, y.tensor)
}

func (a arithmetic) Power(name string, x row, exponent float32) row {
	return a.apply(name, x.width, opPow, options{56, nil}, x.tensor, a.constant(name+"/exponent", exponent))
}
