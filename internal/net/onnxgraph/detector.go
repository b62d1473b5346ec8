package onnxgraph

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/yolo"
)

// This file reads detectors that decode their own boxes, as those that Ultralytics exports do.

// finestStride is that of such a detector's usual levels, which are at 8, 16 and 32 pixels.
const finestStride = 8

// SeemsToDetect reports whether a file looks like a detector, of any layout.
func SeemsToDetect(f *onnxfile.File) bool {
	return cmp.Or(f.Metadata["task"], "classify") != "classify" ||
		slices.ContainsFunc(f.Nodes, func(n onnxfile.Node) bool { return n.Operator == "NonMaxSuppression" }) ||
		slices.ContainsFunc(f.Outputs, func(p onnxfile.Port) bool {
			return strings.Contains(p.Name, "box") || len(p.Dims) == 3 && strings.HasPrefix(p.Name, "output") && p.Dims[1] != 1 && p.Dims[2] != 1
		})
}

// CheckDetectorInput refuses a shape that a detector's levels do not divide, or that is too large.
func CheckDetectorInput(height, width int) error {
	if min(height, width) < 1 || max(height, width) > arch.MaxSize || height%arch.Multiple != 0 || width%arch.Multiple != 0 {
		return fmt.Errorf("its input would have %d x %d pixels, where the sides must be multiples of %d up to %d", width, height, arch.Multiple, arch.MaxSize)
	}
	return nil
}

// NewDetector translates a file with the output of YOLOv8, [1, 4 + classes, anchors], that of YOLOv5, [1, anchors, 5 + classes], or that of YOLOv10,
// [1, boxes, 6]. The graph's logits have a pixel for each anchor: its box in the input's pixels, with x first, and then the classes' scores.
func NewDetector(f *onnxfile.File, height, width int) (*Model, error) {
	output, ok := tableOf(f.Outputs)
	if !ok || cmp.Or(f.Metadata["task"], "detect") != "detect" {
		return nil, errors.New("it gives something other than one table of boxes")
	}
	name, convention := beforeSelection(f, output)
	g, values, err := translate(f, height, width, false, []string{name}, func(n node, name string) (value int) {
		value, convention = n.candidates(name, convention)
		return value
	})
	if err != nil {
		return nil, err
	}
	b := graph.Builder{Graph: g}
	b.Pool(values[name]) // every network has features
	g.Name, g.Outputs[graph.Logits] = arch.ONNX, values[name]
	c := arch.Config{Architecture: arch.ONNX, Width: 1, Outputs: g.Shape(graph.Logits).C, Size: min(height, width), Channels: g.Values[0].C, Decoder: finestStride}
	return &Model{Graph: g, State: bind(g), Config: c, Convention: convention, file: f, options: Options{Size: c.Size}}, nil
}

// tableOf returns the output that has a detector's answers, unless the others mean more than boxes. A file that was exported as it was trained also has
// the undecoded levels. That of a YOLOv9 has the tables of its auxiliary branches too, before the main one.
func tableOf(outputs []onnxfile.Port) (table onnxfile.Port, ok bool) {
	const edges = 4 * 16 // the channels of YOLOv8's level that are not classes: 16 bins for each edge of a box
	if len(outputs) == 0 {
		return table, false
	}
	table = outputs[0]
	alike := func(a, b int) bool { return a == b || a <= 0 || b <= 0 } // a length may be left open
	for _, p := range outputs[1:] {
		switch rank := len(p.Dims); {
		case rank == 3 && slices.EqualFunc(p.Dims, outputs[0].Dims, alike):
			table = p
		case rank == 4 && len(table.Dims) == 3 && p.Dims[1] == edges+table.Dims[1]-4:
		case rank == 5: // a level of YOLOv5
		default:
			return table, false
		}
	}
	return table, true
}

// DetectorAt translates a detector that is not Fixed for a square of another side. The result has a State of its own, since its anchors differ.
func (m *Model) DetectorAt(side int) (*Model, error) {
	if err := CheckDetectorInput(side, side); err != nil {
		return nil, err
	}
	return NewDetector(m.file, side, side)
}

// beforeSelection names the table from which an end-to-end detector takes its best boxes, and says how it does so. The file splits the scores off that
// table, and ranks the anchors by their highest ones. It then ranks those anchors' classes too, unless it was exported with agnostic_nms.
// For any other file, the table is the output, and the convention is zero.
func beforeSelection(f *onnxfile.File, output onnxfile.Port) (table string, c yolo.Convention) {
	const boxWidth = 6
	inputs := map[[2]string]string{} // a node's first input, by its operator and any of its outputs
	var ranked []string
	for _, n := range f.Nodes {
		if n.Operator == "NonMaxSuppression" {
			return output.Name, c
		}
		for _, out := range n.Out {
			inputs[[2]string{n.Operator, out}] = cmp.Or(n.In...)
		}
		if n.Operator == "TopK" {
			ranked = append(ranked, cmp.Or(n.In...))
		}
	}
	scores := inputs[[2]string{"ReduceMax", cmp.Or(ranked...)}]
	if table = inputs[[2]string{"Split", scores}]; table == "" || len(output.Dims) == 3 && output.Dims[2] > boxWidth {
		return output.Name, c
	}
	c = yolo.V10
	if c.EveryClass = len(ranked) > 1; len(output.Dims) == 3 && output.Dims[1] > 0 {
		c.Most = output.Dims[1]
	}
	return table, c
}

// candidates returns the value of a detector's table, and its convention unless that is known.
// The number of anchors tells the layouts from each other, and from those that only resemble them.
func (n node) candidates(name string, known yolo.Convention) (int, yolo.Convention) {
	const shapes = 3 // of YOLOv5's anchors in a cell
	n.attends = true
	x := n.get(name)
	switch d, table := x.dims, x.computed && len(x.dims) == 3 && x.dims[0] == 1; {
	case known.EndToEnd:
		if table && d[2] > 4 && n.isPyramid(d[1], 1) {
			return n.arrange(x, subset.All(3), graph.Shape{H: 1, W: d[1], C: d[2]}), known
		}
	case table && d[1] > 4 && n.isPyramid(d[2], 1):
		x = n.transposed(x, []int{0, 2, 1})
		return n.arrange(x, subset.All(3), graph.Shape{H: 1, W: d[2], C: d[1]}), yolo.V8
	case table && d[2] > 5 && n.isPyramid(d[1], shapes):
		columns := func(first, count int) *tensor { return n.cropped(x, []int{0, 0, first}, with(d, 2, count)) }
		rows := func(x *tensor) int { return n.arrange(x, subset.All(3), graph.Shape{H: 1, W: d[1], C: x.dims[2]}) }
		parts := []int{rows(columns(0, 4)), rows(n.paired(graph.Product, columns(5, d[2]-5), columns(4, 1)))}
		return n.add(graph.Op{Type: graph.Concat, In: parts}, graph.Shape{H: 1, W: d[1], C: d[2] - 1}), yolo.V5
	}
	n.refuse("its output has the shape %v", x.dims)
	return 0, known
}

// isPyramid reports whether some levels, whose strides double, have so many anchors.
func (n node) isPyramid(anchors, inCell int) bool {
	const least, most = 4, 64
	image := n.Values[0]
	for first := least; first <= most; first *= 2 {
		for stride, sum := first, 0; stride <= most; stride *= 2 {
			if sum += inCell * (image.H / stride) * (image.W / stride); sum == anchors {
				return true
			}
		}
	}
	return false
}

// exponential is sigmoid(x) / sigmoid(-x). That holds only until the sigmoid saturates near 27, which is far beyond the logarithm of a box's size.
func (n node) exponential() *tensor {
	sigmoid := func(x *tensor) *tensor { return n.unary(x, graph.Op{Type: graph.Sigmoid}) }
	return n.product(sigmoid(n.computed(0)), n.inverse(sigmoid(n.negated(n.computed(0)))))
}

// matrices multiplies two computed tensors, as the attention of YOLO11 does.
func (n node) matrices(a, b *tensor) *tensor {
	last := len(a.dims) - 1
	n.require(last >= 1 && len(b.dims) == len(a.dims) && slices.Equal(a.dims[:last-1], b.dims[:last-1]) && a.dims[last] == b.dims[last-1],
		"the shapes %v and %v do not fit each other", a.dims, b.dims)
	stack := func(dims []int) graph.Shape {
		return graph.Shape{H: size(dims[:last-1]), W: dims[last-1], C: dims[last]}
	}
	order, dims := subset.All(len(a.dims)), with(a.dims, last, b.dims[last])
	in := []int{n.arrange(a, order, stack(a.dims)), n.arrange(b, order, stack(b.dims))}
	return laid(n.add(graph.Op{Type: graph.MatMul, In: in}, stack(dims)), dims, order)
}
