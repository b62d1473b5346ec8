package onnxgraph_test

import (
	"testing"

	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/onnxgraph"
	"pupil/internal/tools/testonnx"
)

// A detector may multiply computed matrices. Here they are the first two rows of each colour, and that colour's first four columns.
func TestDetectorMultipliesMatrices(t *testing.T) {
	const side, rows, columns = 8, 2, 4
	b := testonnx.New(1, 13, 1, 3, side, side)
	first := func(n, axis int) string { return b.Op("Slice", testonnx.Input, b.Ints(0), b.Ints(n), b.Ints(axis)) }
	f, err := onnxfile.Decode(b.File(b.Op("Reshape", b.Op("MatMul", first(rows, 2), first(columns, 3)), b.Ints(1, 3*rows, columns))), nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := onnxgraph.NewDetector(f, side, side)
	if err != nil {
		t.Fatal(err)
	}
	frozen, err := infer.Freeze(m.Graph, infer.FreezeConfig{})
	if err != nil {
		t.Fatal(err)
	}
	network, err := infer.New(frozen, infer.Config{Batch: 1, Values: m.Graph.ValuesOf(graph.Logits)})
	if err != nil {
		t.Fatal(err)
	}
	pixels := make([]float32, side*side*3)
	for i := range pixels {
		pixels[i] = float32(i * i % 17)
	}
	if err := network.Run(pixels); err != nil {
		t.Fatal(err)
	}
	for i, got := range network.Value(m.Graph.Value(graph.Logits)) {
		column, colour, row, want := i/(3*rows), i/rows%3, i%rows, float32(0)
		for k := range side {
			want += pixels[(row*side+k)*3+colour] * pixels[(k*side+column)*3+colour]
		}
		if got != want {
			t.Errorf("value %d is %v, want %v", i, got, want)
		}
	}
}

// Each table of this network has its own number of classes, so the graph shows which one was taken.
func TestDetectorAmongOtherOutputs(t *testing.T) {
	b := testonnx.New(1, 13, 1, 3, 32, 32)
	table := func(classes int) string {
		return b.Op("Reshape", b.Conv(testonnx.Input, 3, 4+classes, 1, 8, 1), b.Ints(1, 4+classes, 16))
	}
	data, shape := b.File(table(2), table(3)), []int{1, 6, 16}
	for name, c := range map[string]struct {
		second  []int
		classes int // 0: the file is refused
	}{
		"the main branch of YOLOv9": {shape, 3},
		"the same, of any size":     {[]int{0, 0, 0}, 3},
		"a level of YOLOv8":         {[]int{1, 66, 4, 4}, 2},
		"a level of YOLOv5":         {[]int{1, 3, 4, 4, 7}, 2},
		"prototypes of masks":       {[]int{1, 32, 8, 8}, 0},
		"keypoints":                 {[]int{1, 51, 16}, 0},
	} {
		f, err := onnxfile.Decode(data, nil)
		if err != nil {
			t.Fatal(err)
		}
		f.Outputs[0].Dims, f.Outputs[1].Dims = shape, c.second
		if m, err := onnxgraph.NewDetector(f, 32, 32); (err != nil) != (c.classes == 0) || err == nil && m.Config.Outputs != 4+c.classes {
			t.Errorf("%s: %v, or the wrong table", name, err)
		}
	}
}
