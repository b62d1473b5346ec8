//go:build slow && !race

package model_test

import (
	"math"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/model"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
)

// plainLogits applies a classifier to pooled features, in float64 and with tensors in PyTorch's layout.
func plainLogits(m *model.Model, h *model.Head, x []float64) []float64 {
	linear := func(weights, bias []float32) {
		y := make([]float64, len(bias))
		for i, w := range weights {
			y[i/len(x)] += float64(w) * x[i%len(x)]
		}
		for k, b := range bias {
			y[k] += float64(b)
		}
		x = y
	}
	if h != nil {
		linear(h.Weights, h.Bias)
		return x
	}
	g := m.Network.Graph().Bind(m.State)
	for _, o := range g.Prune(g.Value(graph.Logits)).Ops {
		if o.Out > g.Value(graph.Pooled) {
			o = (&graph.Graph{Ops: []graph.Op{o}}).Fold().Ops[0]
			linear(o.Weight.Outward(o.Weight.Data), o.Bias.Data)
			for k, v := range x {
				switch o.Act {
				case graph.ReLU:
					x[k] = max(v, 0)
				case graph.HardSwish:
					x[k] = v * min(max(v+3, 0), 6) / 6
				}
			}
		}
	}
	return x
}

// heatByDifferences moves the pooled features a little towards each cell, and extrapolates the score.
func heatByDifferences(m *model.Model, h *model.Head, pooled, cells []float32) (heat []float64) {
	towards := func(cell []float32, step float64) []float64 {
		x := make([]float64, len(pooled))
		for i, v := range pooled {
			x[i] = float64(v) + step*float64(cell[i]-v)
		}
		return plainLogits(m, h, x)
	}
	here := towards(pooled, 0)
	class := slices.Index(here, slices.Max(here))
	score := func(logits []float64) float64 {
		sum := 0.0
		for _, v := range logits {
			sum += logits[class] - v
		}
		return sum
	}
	for cell := range slices.Chunk(cells, len(pooled)) {
		heat = append(heat, max(0, score(here)+(score(towards(cell, 1e-5))-score(towards(cell, -1e-5)))/2e-5))
	}
	return heat
}

// lively is an untrained network whose features depend on the image, and whose hidden layer is far from linear.
func lively(t *testing.T, architecture string, width float64) *model.Model {
	t.Helper()
	c := nn.ModelConfig{Architecture: architecture, Width: width, Outputs: 3, Size: 96, Channels: 3, Classes: []string{"a", "b", "c"}}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s, r := n.NewState(), random.New(random.PurposeTest, 1)
	n.Init(s, 3)
	for _, p := range n.Graph().Params {
		for i := range p.Len {
			if p.Kind == graph.Weight {
				p.Of(s.Params)[i] = float32(r.Normal() * math.Sqrt(2.5*float64(p.Shape[0])/float64(p.Len)))
			}
		}
	}
	m, err := model.NewModel(n, s, c)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestHeatIsTheSlopeOfTheScore(t *testing.T) {
	data := picture(t, 1, 120, 96)
	for architecture, width := range map[string]float64{"mobilenet_v3_small": 0.5, "mobilenet_v4_conv_small": 0.5, "mobilenet_v2": 0.25, "efficientnet_lite0": 1, "resnet18": 0.25} {
		m := lively(t, architecture, width)
		view := make([]float32, m.View().Len())
		inference, err := m.Network.NewInference(m.State, 1, graph.FeatureMap)
		if err != nil || m.Decode(view, data, augment.Key{}) != nil {
			t.Fatal(err)
		}
		pooled, _, err := inference.Run(view)
		if err != nil {
			t.Fatal(err)
		}
		head := &model.Head{Classes: []string{"x", "y"}, Width: len(pooled), Bias: []float32{1, 3}}
		for i := range 2 * len(pooled) {
			head.Weights = append(head.Weights, float32(math.Sin(float64(i*i))))
		}
		for _, h := range []*model.Head{nil, head} {
			got, want := explain(t, m, h, data), heatByDifferences(m, h, pooled, inference.Output(graph.FeatureMap))
			if got.Rows != 3 || got.Columns != 3 || got.Box != [4]float64{0.1, 0, 0.9, 1} || slices.Min(got.Heat) > 0.9 {
				t.Fatalf("%s: %+v", architecture, got)
			}
			for i, heat := range want {
				if !(math.Abs(got.Heat[i]-heat/slices.Max(want)) < 2e-3) {
					t.Errorf("%s, head %t: cell %d has %v, want %v", architecture, h != nil, i, got.Heat[i], heat/slices.Max(want))
				}
			}
		}
	}
}

func explain(t *testing.T, m *model.Model, h *model.Head, data []byte) *model.Explanation {
	t.Helper()
	c, err := m.Classifier(h)
	if err != nil {
		t.Fatal(err)
	}
	e, err := m.Explainer(c)
	if err != nil {
		t.Fatal(err)
	}
	x, err := e.Explain(data)
	if err != nil {
		t.Fatal(err)
	}
	return x
}
