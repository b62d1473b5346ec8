// Package net holds the networks: what they are (graph, arch), and what is done with them (infer, train, integer, onnx, tflite, browser).
// Its tests walk the former by the latter.
package net
