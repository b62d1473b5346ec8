package onnx

import (
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/novelty"
)

// Quick is a student after its quick student, which is the same network for half the height and width.
type Quick struct {
	Half, Student Member
	Weights, Bias []float32         // These map the pooled features of Half to a correction of its logits.
	Detector      *novelty.Detector // An image goes on to the student if this finds it novel. It may be nil.
	Threshold     float64           // So does one whose two largest corrected logits are closer than this.
}

// WriteQuick returns the file of a student with its quick student, which has their weights once. It is like that of WriteCascade, but takes each image once.
func WriteQuick(q Quick, options Options) ([]byte, error) {
	if err := checkSize("the student", q.Student.Net); err != nil {
		return nil, err
	}
	w, stored := &writer{Pixels: options.Pixels, Bytes: options.Bytes}, weightsBySum{}
	w.declare(encode.Images, q.Student.Net.Values[0])
	n, planes := nodes{w, "first"}, encode.Images
	if options.Bytes {
		planes = n.transpose("planes", w.node("Cast", []string{planes}, "first/numbers", integer("to", elementFloat)), 0, 3, 1, 2)
	}
	w.node("AveragePool", []string{planes}, quickScope+encode.Images, window(graph.Op{Size: 2, Stride: 2})...)
	pooled, err := w.include(quickScope, q.Half, Options{Pixels: options.Pixels}, stored)
	if err != nil {
		return nil, err
	}
	features := w.flatten(pooled, "first/features")
	logits := n.to("logits", "Add", quickScope+encode.Logits, w.gemm("first/correction", features, q.Weights, q.Bias, false))
	unsure := n.unsure(logits, q.Threshold)
	if q.Detector != nil {
		w.net = q.Half.Net
		score := n.reshape("score", encode.Score(arithmetic{w}, q.Detector, features), -1)
		unsure = n.to("passed", "Or", unsure, n.to("novel", "Greater", score, n.scalar("first/limit", 1)))
	}
	if err := w.passOn(unsure, readout{w}.Softmax("first/probabilities", logits), encode.Images, studentScope, q.Student, stored); err != nil {
		return nil, err
	}
	return w.model(Opset, options.Version, options.Metadata), nil
}
