package onnx

import (
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/novelty"
)

// Quick is a quick student, which is the student's network for half the height and width.
type Quick struct {
	Half          Member
	Weights, Bias []float32         // These map the pooled features of Half to a correction of its logits.
	Detector      *novelty.Detector // An image goes on to the student if this finds it novel. It may be nil.

	// So does one whose two largest corrected logits are closer than this. It is at least the Cascade's, so that only the student passes images to a teacher.
	Threshold float64
}

// glance adds a quick student, and returns its corrected logits and whether it passes each image on.
func (n nodes) glance(q Quick, stored weightsBySum) (logits, unsure string, err error) {
	w, planes := n.writer, encode.Images
	if w.Bytes {
		planes = n.transpose("planes", w.node("Cast", []string{planes}, n.name+"/numbers", integer("to", elementFloat)), 0, 3, 1, 2)
	}
	w.node("AveragePool", []string{planes}, quickScope+encode.Images, window(graph.Op{Size: 2, Stride: 2})...)
	pooled, err := w.include(quickScope, q.Half, Options{Pixels: w.Pixels}, stored)
	if err != nil {
		return "", "", err
	}
	features := w.flatten(pooled, n.name+"/features")
	logits = n.to("logits", "Add", quickScope+encode.Logits, w.gemm(n.name+"/correction", features, q.Weights, q.Bias, false))
	unsure = n.unsure(logits, q.Threshold)
	if q.Detector != nil {
		w.net = q.Half.Net
		score := n.reshape("score", encode.Score(arithmetic{w}, q.Detector, features), -1)
		unsure = n.to("passed", "Or", unsure, n.to("novel", "Greater", score, n.scalar(n.name+"/limit", 1)))
	}
	return logits, unsure, nil
}
