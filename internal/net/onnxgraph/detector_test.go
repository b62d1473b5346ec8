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
