//go:build slow

package shrink_test

import (
	"slices"
	"testing"

	"pupil/coordinator/plan/shrink"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/onnxgraph"
	"pupil/internal/tools/testonnx"
)

// regNet has groups of eight channels, and squeeze-and-excitation between its convolutions.
func regNet(b *testonnx.Builder) []string {
	x := b.Op("Relu", b.Conv(testonnx.Input, 3, 32, 3, 3, 1))
	y := b.Op("Relu", b.Conv(b.Op("Relu", b.Conv(x, 32, 64, 1, 1, 1)), 64, 64, 3, 1, 8))
	y = b.Op("Mul", y, b.Op("Sigmoid", b.Conv(b.Op("Relu", b.Conv(b.Op("GlobalAveragePool", y), 64, 8, 1, 1, 1)), 8, 64, 1, 1, 1)))
	return []string{b.Op("GlobalAveragePool", b.Op("Relu", b.Op("Add", b.Conv(y, 64, 32, 1, 1, 1), x)))}
}

func families() map[string]*graph.Graph {
	all, b := map[string]*graph.Graph{}, testonnx.New(1, 17, 0, 3, testonnx.Size, testonnx.Size)
	for _, n := range append(testonnx.Networks(), testonnx.Network{Name: "regnet", File: b.File(regNet(b)...)}) {
		if slices.Contains([]string{"resnet", "efficientnet", "mobilenet", "face", "regnet"}, n.Name) {
			all[n.Name] = must(onnxgraph.NewModel(must(onnxfile.Decode(n.File, nil)), onnxgraph.Options{Size: testonnx.Size})).Graph
		}
	}
	for _, name := range []string{"resnet18", "resnet50"} {
		all[name] = drawn(must(arch.New(arch.Config{Architecture: name, Width: 0.25, Outputs: 5, Size: 32, Channels: 3})))
	}
	return all
}

func TestFamilies(t *testing.T) {
	for name, g := range families() {
		t.Run(name, func(t *testing.T) {
			s := must(shrink.Measure(t.Context(), g, images(g, 43, 1), shrink.Config{Threads: 1}))
			for _, share := range []float64{s.Least(), (1 + s.Least()) / 2} {
				cut, sketch := must(must(s.Keep(share)).Cut(t.Context())), must(s.Keep(share)).Sketch()
				if kept := float64(shrink.MultiplyAdds(cut)) / float64(shrink.MultiplyAdds(g)); kept > share || kept < 0.7*share { // one branch may be a large part of these networks
					t.Errorf("a cut to %v keeps %v", share, kept)
				}
				if !slices.Equal(cut.Values, sketch.Values) || len(cut.Ops) != len(sketch.Ops) || cut.Shape(graph.Pooled) != g.Shape(graph.Pooled) {
					t.Errorf("the cut has the shapes %v, its sketch %v, and the teacher %v", cut.Values, sketch.Values, g.Values)
				}
				got, plain := unexplained(g, cut), unexplained(g, sketch)
				if !(got < min(0.8, plain/2)) {
					t.Errorf("a cut to %v misses %v of the variance, and %v without a refit", share, got, plain)
				}
			}
			if got := unexplained(g, must(must(s.Keep(1)).Cut(t.Context()))); !(got < 1e-7) { // a layer on a flattened map sums in another order
				t.Errorf("the whole network misses %v of the variance", got)
			}
		})
	}
}
