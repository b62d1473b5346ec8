package onnx

import "pupil/internal/net/graph"

// readout is an encode.Reader.
type readout struct{ *writer }

// gemm writes a linear layer with constant weights, which half stores in float16.
func (w *writer) gemm(name, x string, weights, bias []float32, half bool) string {
	w.half = half
	matrix := w.tensor(name+"/weight", []int{len(bias), len(weights) / len(bias)}, weights)
	w.half = w.Half
	return w.node("Gemm", []string{x, matrix, w.vector(name+"/bias", bias)}, name, integer("transB", 1))
}

func (r readout) Linear(name, x string, weights, bias []float32) string {
	return r.gemm(name, x, weights, bias, false)
}

func (r readout) Softmax(name, x string) string {
	return r.node("Softmax", []string{x}, name, integer("axis", 1))
}

func (r readout) Sigmoid(name, x string) string { return r.node("Sigmoid", []string{x}, name) }

func (r readout) HardSigmoid(x string) string { return r.activation(graph.HardSigmoid, x) }
