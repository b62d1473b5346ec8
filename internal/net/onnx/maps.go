package onnx

import (
	"fmt"
	"math"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// resize enlarges a map by bilinear interpolation between the centres of its pixels.
func (w *writer) resize(in, out string, factor int) string {
	by := float32(factor)
	scales := w.vector(fmt.Sprint("scales/", factor), []float32{1, 1, by, by})
	if !w.OpenCV {
		return w.node("Resize", []string{in, "", scales}, out, word("mode", "linear"), word("coordinate_transformation_mode", "half_pixel"))
	}
	// In opset 10, a linear Resize aligns the pixels' corners. For an even factor, repeating each pixel and then taking the mean over the width of one gives
	// the same as between centres. That mean takes two steps, since its window ends in the middle of pixels. Padding does not count in it.
	half := factor / 2
	repeated := w.node("Resize", []string{in, scales}, out+"/repeated", word("mode", "nearest"))
	between := w.node("AveragePool", []string{repeated}, out+"/between", integers("kernel_shape", factor, factor), integers("pads", half, half, half, half))
	return w.node("AveragePool", []string{between}, out, integers("kernel_shape", 2, 2))
}

// repeat writes a graph.Repeat. Every opset's way of rounding gives that.
func (w *writer) repeat(_ graph.Op, in []string, out string) {
	if w.opset > openCVOpset {
		in = append(in, "")
	}
	w.node("Resize", append(in, w.vector("scales/2", []float32{1, 1, 2, 2})), out, word("mode", "nearest"))
}

// stretch resizes a map to any size. OpenCV's opset cannot interpolate between the centres of pixels, so there each pixel is copied from a near one.
func (w *writer) stretch(in, out string, from, to graph.Shape) string {
	if from.H == to.H && from.W == to.W {
		return in
	}
	scales := w.vector(out+"/scales", []float32{1, 1, ratio(from.H, to.H), ratio(from.W, to.W)})
	if w.OpenCV {
		return w.node("Resize", []string{in, scales}, out, word("mode", "nearest"))
	}
	return w.node("Resize", []string{in, "", scales}, out, word("mode", "linear"), word("coordinate_transformation_mode", "half_pixel"))
}

// ratio is to/from, rounded up, since runtimes round the product of a side and its scale down.
func ratio(from, to int) float32 {
	r := float32(to) / float32(from)
	if float64(r)*float64(from) < float64(to) {
		return math.Nextafter32(r, math.MaxFloat32)
	}
	return r
}

// scale takes the file's input to the network's size.
func (w *writer) scale(in string, s encode.Scaling) string {
	if s.Block > 0 {
		in = w.stretch(in, "frame/stretched", s.From, s.Via)
	}
	if s.Block > 1 {
		in = w.node("AveragePool", []string{in}, "frame/scaled", integers("kernel_shape", s.Block, s.Block), integers("strides", s.Block, s.Block))
	}
	return in
}

// pixelSoftmax writes the probabilities of each pixel of [N, classes, height, width]. Before opset 13, Softmax joins its axis with all later ones.
func (w *writer) pixelSoftmax(in, out string) string {
	if !w.OpenCV {
		return w.node("Softmax", []string{in}, out, integer("axis", 1))
	}
	pixels := w.node("Transpose", []string{in}, out+"/logits", integers("perm", 0, 2, 3, 1))
	return w.node("Transpose", []string{w.node("Softmax", []string{pixels}, out+"/pixels", integer("axis", 3))}, out, integers("perm", 0, 3, 1, 2))
}

// either returns a number for a file of one shape, or another for a file of any.
func (w *writer) either(fixed, free int) int {
	if w.AnyShape {
		return free
	}
	return fixed
}

// sides are the dimensions that a file declares for the height and the width of a map.
func (w *writer) sides(s graph.Shape, height, width int) []int {
	return []int{w.either(s.H, height), w.either(s.W, width)}
}

// planes are the dimensions [N, channels, height, width].
func (w *writer) planes(channels int, s graph.Shape, height, width int) []int {
	return append([]int{batch, channels}, w.sides(s, height, width)...)
}

// mapOutputs ends the file of a network with a decoder.
func (w *writer) mapOutputs(withLogits bool) {
	logits, s := w.names[w.net.Value(graph.Logits)], w.net.Shape(graph.Logits)
	if w.Map.Masks {
		w.masks(logits, s)
	} else {
		w.boxes(logits, s)
	}
	if withLogits {
		w.output(w.node("Identity", []string{logits}, encode.Logits), w.planes(s.C, s, mapRows, mapColumns)...)
	}
}

// masks gives probabilities [N, classes, height, width], and but for OpenCV the mask, uint8 [N, height, width].
func (w *writer) masks(logits string, s graph.Shape) {
	seen, image := w.net.Values[0], encode.Scale(w.Frame, w.net).From
	enlarged := []string{w.stretch(w.resize(logits, "enlarged", seen.H/s.H), "frame/logits", seen, image)}
	w.output(w.pixelSoftmax(enlarged[0], encode.Probabilities), w.planes(s.C, image, rows, columns)...)
	if !w.OpenCV {
		largest := w.node("ArgMax", enlarged, "largest", integer("axis", 1), integer("keepdims", 0))
		w.outputOf(w.node("Cast", []string{largest}, encode.Mask, integer("to", elementUint8)), elementUint8, append([]int{batch}, w.sides(image, rows, columns)...)...)
	}
}

// boxes gives those of all images, the highest score first: boxes [K, 4] as x0, y0, x1, y1 in fractions of the image, and scores, classes and batch [K].
func (w *writer) boxes(logits string, s graph.Shape) {
	t, d := &table{writer: w}, w.Map.Detector
	anchors, _ := d.Table(s)
	c := t.candidates(logits, s)
	corners := t.add("Concat", []string{c.Low, c.High}, integer("axis", 2))
	scores := t.add("Transpose", []string{c.Scores}, integers("perm", 0, 2, 1))

	// A row of kept is an image, a class and an anchor.
	kept := t.add("NonMaxSuppression", []string{corners, scores, t.indices(w.either(anchors, math.MaxInt32)), t.Constant(1, d.Overlap), t.Constant(1, d.Threshold)})
	unsorted := t.add("GatherND", []string{scores, kept})
	w.nodeOf("TopK", []string{unsorted, t.add("Shape", []string{unsorted})}, []string{encode.Scores, "order"})
	kept = t.add("Gather", []string{kept, "order"})

	across := integer("axis", 1)
	chosen := t.add("GatherND", []string{corners, t.add("Gather", []string{kept, t.indices(0, 2)}, across)})
	w.output(w.node("Gather", []string{chosen, t.indices(1, 0, 3, 2)}, encode.Boxes, across), found, 4)
	w.output(encode.Scores, found)
	column := func(name string, i int) {
		w.raw(name+"/column", elementInt64, nil, encode.Int64(i))
		w.outputOf(w.node("Gather", []string{kept, name + "/column"}, name, across), elementInt64, found)
	}
	column(encode.Classes, 1)
	column(encode.Batch, 0)
}

// table is an encode.Table of tensors [N, anchors, width].
type table struct {
	*writer
	made int
}

// candidates decodes a map of logits.
func (t *table) candidates(logits string, s graph.Shape) encode.Candidates[string] {
	anchors, width := t.Map.Detector.Table(s)
	rows := t.add("Reshape", []string{t.add("Transpose", []string{logits}, integers("perm", 0, 2, 3, 1)), t.indices(0, t.either(anchors, -1), width)})
	return encode.Decode(t, t.Map.Detector, rows, s, t.grid(logits, s))
}

// grid is that of a map of logits. In a file for any shape, it counts the cells' rows and columns by summing ones.
func (t *table) grid(logits string, s graph.Shape) encode.Grid[string] {
	if !t.AnyShape {
		return encode.FixedGrid(t, t.Map.Detector, s)
	}
	sides := t.add("Shape", []string{logits}, integer("start", 2))
	ones := t.add("Expand", []string{t.Constant(1, 1), t.add("Concat", []string{sides, t.indices(1)}, integer("axis", 0))})
	var counts []string
	for axis := range 2 {
		name := t.name()
		t.raw(name, elementInt64, nil, encode.Int64(axis))
		counts = append(counts, t.add("CumSum", []string{ones, name}))
	}
	corners := t.Apply(encode.Sub, t.add("Concat", counts, integer("axis", 2)), t.Constant(1, 1))
	cells := t.add("Cast", []string{sides}, integer("to", elementFloat))
	within := encode.FixedGrid(t, t.Map.Detector, graph.Shape{H: 1, W: 1, C: s.C}) // one cell
	byAnchor := func(f encode.Function, ofCells string, width int, ofAnchors string) string {
		both := t.Apply(f, t.add("Reshape", []string{ofCells, t.indices(-1, 1, width)}), ofAnchors)
		return t.add("Div", []string{t.add("Reshape", []string{both, t.indices(-1, 2)}), cells})
	}
	return encode.Grid[string]{Centres: byAnchor(encode.Add, corners, 2, within.Centres), Unit: byAnchor(encode.Mul, ones, 1, within.Unit)}
}

func (t *table) name() string {
	t.made++
	return fmt.Sprint("decoding/", t.made)
}

func (t *table) add(operator string, in []string, attributes ...attribute) string {
	return t.node(operator, in, t.name(), attributes...)
}

func (t *table) indices(values ...int) string {
	name := t.name()
	t.raw(name, elementInt64, []int{len(values)}, encode.Int64(values...))
	return name
}

func (t *table) Constant(width int, values ...float32) string {
	name, shape := t.name(), []int{len(values) / width, width}
	if shape[0] == 1 {
		shape = shape[1:]
	}
	t.raw(name, elementFloat, shape, encode.Float32(values))
	return name
}

func (t *table) Columns(x string, from, to int) string {
	return t.add("Slice", []string{x, t.indices(from), t.indices(to), t.indices(2)})
}

func (t *table) Apply(f encode.Function, in ...string) string { return t.add(string(f), in) }
