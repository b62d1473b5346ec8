package onnx

import (
	"fmt"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// integerInput declares the input of a graph that is IntegerOnly, int8 [N, height, width, channels], and returns the tensor that is value 0.
func (w *writer) integerInput() string {
	s, r := w.net.Values[0], w.net.Roundings[0]
	w.input(encode.Images, elementInt8, batch, s.H, s.W, s.C)
	w.raw("planes/zero", elementInt8, nil, []byte{byte(r.Zero)})
	planes := w.node("Transpose", []string{encode.Images}, "planes/quantized", integers("perm", 0, 3, 1, 2))
	return w.node("DequantizeLinear", []string{planes, w.scalar("planes/scale", r.Scale), "planes/zero"}, "planes")
}

// integerOutputs dequantizes the outputs, since ONNX has no other place for their scales.
func (w *writer) integerOutputs() error {
	for _, o := range w.Integer {
		in, out := w.names[o.Value]+"/quantized", o.Name+"/quantized"
		if s := w.net.Values[o.Value]; s.Len() == s.C {
			w.flatten(in, out)
			w.output(o.Name, batch, s.C)
		} else {
			w.node("Transpose", []string{in}, out, integers("perm", 0, 2, 3, 1))
			w.output(o.Name, batch, s.H, s.W, s.C)
		}
		w.dequantize(o.Name, w.net.Roundings[o.Value])
	}
	return nil
}

// integerGraph is what the outputs need of a graph, with a name of its own for each tensor. The parts of a grouped convolution share theirs.
func integerGraph(g *graph.Graph, outputs []encode.IntegerOutput) *graph.Graph {
	g = encode.Leading(g, outputs)
	for i := range g.Ops {
		if o := &g.Ops[i]; o.Filters() {
			o.Weight, o.Bias = new(*o.Weight), new(*o.Bias)
			o.Weight.Name, o.Bias.Name = fmt.Sprint(o.Weight.Name, "/", i), fmt.Sprint(o.Bias.Name, "/", i)
		}
	}
	return g
}

// unsigned writes int8 as uint8 with the zero point 128. On x86 processors without VNNI, ONNX Runtime's sums of signed weights of 8 bits overflow.
func unsigned(values []float32) []byte {
	data := encode.Int8(values)
	for i := range data {
		data[i] += 128
	}
	return data
}
