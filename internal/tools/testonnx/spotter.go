package testonnx

import "slices"

// Spotter is a detector that works, in the layout of YOLOv5, YOLOv8 or YOLOv10. On grey it finds red discs and blue squares of 22 pixels, by the sum of their
// colour in a window. It takes 96 x 96 pixels, and has a third class that it never finds.
func Spotter(version int) []byte {
	const (
		side, stride, window, object = 96, 4, 24, 22
		cells, classes               = side / stride, 3
		steepness, enough            = 30.0, 0.8 // of a score, in the share of an object that the window holds
		disc, square                 = steepness / 208, steepness / 247
	)
	b := New(1, 13, 1, 3, side, side)
	var filters, boxes []float32
	for _, weight := range slices.Concat(make([]float32, 4*3), []float32{disc, -disc, 0, 0, -square, square, 0, 0, 0}) {
		filters = append(filters, slices.Repeat([]float32{weight}, window*window)...)
	}
	for i := range cells * cells {
		if x, y := float32(i%cells*stride+stride/2), float32(i/cells*stride+stride/2); version == 10 {
			boxes = append(boxes, x-object/2, y-object/2, x+object/2, y+object/2, 0, 0, 0)
		} else {
			boxes = append(boxes, x, y, object, object, 0, 0, 0)
		}
	}
	x := b.With("Conv", A{"strides": []int{stride, stride}, "pads": slices.Repeat([]int{(window - stride) / 2}, 4)}, Input,
		b.Floats([]int{4 + classes, 3, window, window}, filters...), b.Floats([]int{4 + classes}, slices.Repeat([]float32{-steepness * enough}, 4+classes)...))
	rows := b.Op("Add", b.transpose(b.Op("Reshape", b.sigmoid(x), b.Ints(1, 4+classes, -1)), 0, 2, 1), b.Floats([]int{cells * cells, 4 + classes}, boxes...))
	out := b.transpose(rows, 0, 2, 1)
	if version == 5 {
		columns := func(from, to int) string { return b.Op("Slice", rows, b.Ints(from), b.Ints(to), b.Ints(2)) }
		anchor := func(objectness float32) string {
			return b.With("Concat", A{"axis": 2}, columns(0, 4), b.Op("Add", columns(6, 7), b.Number(objectness)), columns(4, 7))
		}
		out = b.With("Concat", A{"axis": 1}, anchor(0), anchor(0.75), anchor(0.5))
	} else if version == 10 {
		out = b.bestRows(rows, classes)
	}
	return WithMetadata(WithMetadata(b.File(out), "task", "detect"), "names", `{0: 'disc', 1: 'Square', 2: "dog's bowl"}`)
}

// bestRows gives the corners, score and class of a table's 300 best rows.
func (b *Builder) bestRows(table string, classes int) string {
	parts := b.Node("Split", A{"axis": 2}, []string{table, b.Ints(4, classes)}, b.name(), b.name())
	best := b.Node("TopK", A{"axis": 1}, []string{b.With("ReduceMax", A{"axes": []int{2}}, parts[1]), b.Ints(300)}, b.name(), b.name())
	pick := func(x string) string { return b.With("GatherND", A{"batch_dims": 1}, x, best[1]) }
	return b.With("Concat", A{"axis": 2}, pick(parts[0]), best[0], b.With("Cast", A{"to": Float}, b.With("ArgMax", A{"axis": 2}, pick(parts[1]))))
}

// WithMetadata returns a file with one more entry in its metadata.
func WithMetadata(file []byte, key, value string) []byte {
	return nested(slices.Clone(file), 14, nested(nested(nil, 1, key), 2, value))
}
