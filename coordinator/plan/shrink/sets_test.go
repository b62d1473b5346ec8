package shrink_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/shrink"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
)

func conv(b *graph.Builder, x int, name string, outputs int) int {
	return b.Conv(x, graph.Filter{Name: name, Outputs: outputs, Size: 3, Stride: 1, Act: graph.ReLU})
}

func linear(b *graph.Builder, x int, name string, outputs int, act graph.Activation) int {
	return b.Linear(x, name, outputs, act, graph.Kaiming(outputs), graph.Init{})
}

func concat(b *graph.Builder, values ...int) int {
	s := b.Values[values[0]]
	for _, v := range values[1:] {
		s.C += b.Values[v].C
	}
	return b.Op(graph.Op{Type: graph.Concat, In: values}, s)
}

// withCopies draws a network in which some layers have each channel four times.
func withCopies(b *graph.Builder, layers ...string) *graph.Graph {
	g := drawn(b.Graph)
	for _, name := range layers {
		for four := range slices.Chunk(named(g, name).Weight.Data, 4) {
			four[1], four[2], four[3] = four[0], 2*four[0], four[0]/2
		}
	}
	return g
}

// weightsOf counts the weights of a cut, which must fit the student that is built from its layers.
func weightsOf(t *testing.T, g *graph.Graph) int {
	t.Helper()
	c, state, err := arch.List(g, nil)
	if err := must(arch.New(must(c, err))).Fits(state); err != nil {
		t.Fatal(err)
	}
	return len(state.Params)
}

func TestDenseLayerOnAFlattenedMap(t *testing.T) {
	b := graph.NewBuilder(8, 3)
	x := conv(b, conv(b, 0, "first", 32), "last", 32)
	b.Outputs[graph.FeatureMap], b.Outputs[graph.Pooled] = x, b.Op(graph.Op{
		Type: graph.Conv, Name: "dense", In: []int{x}, Size: 8, Stride: 1,
		Weight: b.Param("w", graph.Weight, graph.Kaiming(2048), 40, 32, 8, 8), Bias: b.Param("b", graph.Bias, graph.Init{}, 40),
	}, graph.Shape{H: 1, W: 1, C: 40})
	for _, wasted := range []string{"first", "last"} {
		g := withCopies(b, wasted)
		s := must(shrink.Measure(t.Context(), g, images(g, 48, 1), shrink.Config{}))
		cut := must(must(s.Keep(0.5)).Cut(t.Context()))
		if got := unexplained(g, cut); 2*weightsOf(t, cut) > weightsOf(t, g) || !(got < 0.2) {
			t.Errorf("copies in %s: %d of %d weights miss %v of the variance", wasted, weightsOf(t, cut), weightsOf(t, g), got)
		}
		if !strings.HasSuffix(s.Uncut(), ": those of dense (40) make the features") {
			t.Error(s.Uncut())
		}
	}
}

func TestSeveralFlattenedMaps(t *testing.T) {
	b := graph.NewBuilder(8, 3)
	flat := func(x int, planar bool) int {
		o := graph.Op{Type: graph.Rearrange, In: []int{x}, Runs: graph.Flattening(b.Values[x], planar)}
		return b.Op(o, graph.Shape{H: 1, W: 1, C: b.Values[x].Len()})
	}
	x := concat(b, flat(conv(b, 0, "fine", 32), true), b.Mean(0), flat(b.MaxPool(conv(b, 0, "coarse", 32), "pool", 2, 2), false))
	b.Outputs[graph.Pooled] = linear(b, b.Op(graph.Op{Type: graph.Activate, Act: graph.ReLU, In: []int{x}}, b.Values[x]), "dense", 24, graph.HardSwish)
	g := withCopies(b, "fine", "coarse")
	s := must(shrink.Measure(t.Context(), g, images(g, 48, 1), shrink.Config{}))
	if got := unexplained(g, must(must(s.Keep(1)).Cut(t.Context()))); !(got < 1e-6) {
		t.Errorf("the whole network misses %v of the variance", got)
	}
	if cut := must(must(s.Keep(0.3)).Cut(t.Context())); 3*weightsOf(t, cut) > weightsOf(t, g) || !(unexplained(g, cut) < 0.01) {
		t.Errorf("%d of %d weights miss %v of the variance", weightsOf(t, cut), weightsOf(t, g), unexplained(g, cut))
	}
}

func TestConcatenatedChannels(t *testing.T) {
	b := graph.NewBuilder(8, 3)
	left := conv(b, 0, "left", 32)
	x := concat(b, 0, left)
	x = concat(b, x, conv(b, x, "right", 64), left)
	b.Pool(conv(b, b.Conv(b.MaxPool(x, "pool", 2, 2), graph.Filter{Name: "each", Outputs: 131, Size: 1, Stride: 1, Depthwise: true}), "end", 16))
	g := withCopies(b, "left", "right")
	s := must(shrink.Measure(t.Context(), g, images(g, 48, 1), shrink.Config{}))
	cut := must(must(s.Keep(s.Least())).Cut(t.Context()))
	weightsOf(t, cut)
	if got := unexplained(g, cut); cut.Values[x].C != 3+8+16+8 || !(got < 0.01) {
		t.Errorf("%d channels miss %v of the variance", cut.Values[x].C, got)
	}
}

func TestLimitOnWeightsCutsTheClassifier(t *testing.T) {
	b := graph.NewBuilder(16, 3)
	hidden := linear(b, b.Pool(conv(b, conv(b, 0, "first", 16), "last", 16)), "hidden", 256, graph.ReLU)
	b.Outputs[graph.Logits] = linear(b, hidden, "classes", 10, "")
	g := withCopies(b, "hidden")
	s := must(shrink.Measure(t.Context(), g, images(g, 48, 1), shrink.Config{}))
	s.Shed(4000)
	cut := must(must(s.Keep(1)).Cut(t.Context()))
	if shed := weightsOf(t, g) - weightsOf(t, cut); shed < 4000 || shed > 4500 || unexplained(g, cut) != 0 {
		t.Errorf("%d weights are gone, and the shapes are %v", shed, cut.Values)
	}
	g.Outputs[graph.Pooled], cut.Outputs[graph.Pooled] = g.Value(graph.Logits), g.Value(graph.Logits)
	if got := unexplained(g, cut); !(got < 0.05) {
		t.Errorf("the logits miss %v of their variance", got)
	}
}

func TestRefusalNamesWhatCannotBeCut(t *testing.T) {
	b := graph.NewBuilder(8, 3)
	x := conv(b, 0, "thin", 8)
	b.Pool(conv(b, b.Add(concat(b, conv(b, x, "a", 16), conv(b, x, "b", 16)), conv(b, x, "c", 32), ""), "end", 16))
	_, err := shrink.Measure(t.Context(), drawn(b.Graph), images(b.Graph, 2, 1), shrink.Config{})
	const want = `those of c (32), a (16), b (16) cannot be followed through the operation "add"; those of thin (8) are too few`
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Error(err)
	}
}
