package tflite

import "fmt"

// readout is an encode.Reader.
type readout struct{ arithmetic }

func (r readout) Linear(name string, x row, weights, bias []float32) row {
	return r.connect(name, x, weights, bias, false)
}

func (r readout) Softmax(name string, x row) row {
	return r.apply(name, x.width, opSoftmax, options{9, []any{float32(1)}}, x.tensor)
}

func (r readout) Sigmoid(name string, x row) row {
	return r.apply(name, x.width, opLogistic, options{}, x.tensor)
}

// HardSigmoid is ReLU6(x + 3) / 6.
func (r readout) HardSigmoid(x row) row {
	const relu6 int8 = 3
	name := fmt.Sprint("gate", x.tensor)
	clipped := r.apply(name+"/clipped", x.width, opAdd, options{11, []any{relu6}}, x.tensor, r.constant(name+"/three", 3))
	return r.apply(name, x.width, opMul, options{21, nil}, clipped.tensor, r.constant(name+"/sixth", 1.0/6))
}
