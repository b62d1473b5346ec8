package tflite

import (
	"fmt"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// MostBoxes is how many boxes a file gives at most. Its outputs have a fixed size.
const MostBoxes = 1000

// resize writes a bilinear interpolation between the centres of pixels.
func (w *writer) resize(name string, in, out int, to graph.Shape) {
	const halfPixelCentres = 3 // the version that has them
	w.operator(opResizeBilinear, halfPixelCentres, []int{in, w.indices(name, []int{to.H, to.W}, 2)}, out, options{15, []any{nil, nil, false, true}})
}

// masks returns the only output, probabilities [1, height, width, classes]. MediaPipe would take a second one for their quality.
func (w *writer) masks(logits int, s graph.Shape) (out []int, names []string) {
	image := encode.Scale(w.Frame, w.net).From
	shape := []int{1, image.H, image.W, s.C}
	enlarged, probabilities := w.tensor("enlarged", shape, typeFloat32, nil, nil), w.tensor(encode.Probabilities, shape, typeFloat32, nil, nil)
	w.resize("enlarged/size", logits, enlarged, image)
	w.operator(opSoftmax, 1, []int{enlarged}, probabilities, options{9, []any{float32(1)}})
	return []int{probabilities}, []string{encode.Probabilities}
}

// boxes returns the outputs of TensorFlow's detectors, the highest score first: boxes [1, MostBoxes, 4] as y0, x0, y1, x1 in fractions of the image,
// classes and scores [1, MostBoxes], and their count [1].
//
// The operator that suppresses boxes also decodes them, but does not clip them first. So it gets the finished boxes as its anchors, and no offsets.
func (w *writer) boxes(logits int, s graph.Shape) (out []int, names []string) {
	const thinnest = 1e-6 // it fails on a box without area, whatever its score
	d := w.Map.Detector
	rows, width := d.Table(s)
	t := &table{w, rows}
	c := encode.Decode(t, d, row{t.reshape(logits, rows, width), width}, s, encode.FixedGrid(t, d, s))
	centres := t.Apply(encode.Mul, t.Apply(encode.Add, c.Low, c.High), t.Constant(1, 0.5))
	sizes := t.Apply(encode.Max, t.Apply(encode.Sub, c.High, c.Low), t.Constant(1, thinnest))
	anchors := t.add(4, opConcatenation, options{10, []any{int32(1)}}, centres.tensor, sizes.tensor)
	offsets := w.floats("offsets", []int{1, t.rows, 4}, make([]float32, 4*t.rows), false)
	scores := t.reshape(c.Scores.tensor, 1, t.rows, c.Scores.width)

	names = []string{encode.Boxes, encode.Classes, encode.Scores, encode.Count}
	for i, shape := range [][]int{{1, MostBoxes, 4}, {1, MostBoxes}, {1, MostBoxes}, {1}} {
		out = append(out, w.tensor(names[i], shape, typeFloat32, nil, nil))
	}
	w.custom("TFLite_Detection_PostProcess", []int{offsets, scores, anchors.tensor}, out, flexMap(map[string]any{
		"max_detections": MostBoxes, "detections_per_class": MostBoxes, "max_classes_per_detection": 1, "num_classes": c.Scores.width,
		"use_regular_nms": true, "nms_score_threshold": d.Threshold, "nms_iou_threshold": d.Overlap,
		"y_scale": float32(1), "x_scale": float32(1), "h_scale": float32(1), "w_scale": float32(1),
	}))
	return out, names
}

// table is an encode.Table of tensors [rows, width].
type table struct {
	*writer
	rows int
}

func (t *table) name() string { return fmt.Sprint("decoding/", len(t.flatFile.tensors)) }

func (t *table) add(width int, kind operator, o options, in ...int) row {
	out := t.tensor(t.name(), []int{t.rows, width}, typeFloat32, nil, nil)
	t.operator(kind, 1, in, out, o)
	return row{out, width}
}

func (t *table) reshape(x int, shape ...int) int {
	out := t.tensor(t.name(), shape, typeFloat32, nil, nil)
	t.operator(opReshape, 1, []int{x, t.indices(t.name(), shape, len(shape))}, out, options{17, []any{t.integers(shape...)}})
	return out
}

func (t *table) Constant(width int, values ...float32) row {
	return row{t.floats(t.name(), []int{len(values) / width, width}, values, false), width}
}

func (t *table) Columns(x row, from, to int) row {
	return t.add(to-from, opSlice, options{}, x.tensor, t.indices(t.name(), []int{0, from}, 2), t.indices(t.name(), []int{t.rows, to - from}, 2))
}

// functions are the operators of a table, with the number of their options.
var functions = map[encode.Function]struct {
	kind    operator
	options byte
}{
	encode.Add: {opAdd, 11}, encode.Sub: {opSub, 28}, encode.Mul: {opMul, 21}, encode.Min: {opMinimum, 0}, encode.Max: {opMaximum, 0},
	encode.Exp: {opExp, 0}, encode.Sigmoid: {opLogistic, 0},
}

func (t *table) Apply(f encode.Function, in ...row) row {
	var tensors []int
	for _, x := range in {
		tensors = append(tensors, x.tensor)
	}
	return t.add(in[0].width, functions[f].kind, options{kind: functions[f].options}, tensors...)
}
