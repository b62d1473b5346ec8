package onnx

import (
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// arithmetic is an encode.Arithmetic. It computes in float32 also in a rounded graph, where it stores its one large matrix in float16.
type arithmetic struct{ *writer }

func (w *writer) score() string {
	return encode.Score(arithmetic{w}, w.Refusal.Detector, w.flatten(w.names[w.net.Value(graph.Pooled)], "novelty/features"))
}

func (a arithmetic) Linear(name, x string, weights, bias []float32) string {
	return a.gemm(name, x, weights, bias, (a.Half || a.net.Roundings != nil) && len(bias) > 1)
}

func (a arithmetic) Multiply(name, x, y string) string { return a.node("Mul", []string{x, y}, name) }

func (a arithmetic) Subtract(name, x, y string) string { return a.node("Sub", []string{x, y}, name) }

func (a arithmetic) Power(name, x string, exponent float32) string {
	return a.node("Pow", []string{x, a.scalar(name+"/exponent", exponent)}, name)
}
