//go:build slow

package nn_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/graph"
)

// headOf is the output that alone needs a parameter.
func headOf(p *graph.Param) (o graph.Output, ok bool) {
	switch {
	case strings.HasPrefix(p.Name, "fc.") || strings.HasPrefix(p.Name, "classifier."):
		return graph.Logits, true
	case strings.HasPrefix(p.Name, "projection."):
		return graph.Projection, true
	default:
		return 0, false
	}
}

// Whatever the criterion sees, gradients come once each, from the last to the first, and those of a head that leads to
// none of the outputs are 0.
func TestGradientsOfEverySelectionComeFromLastToFirst(t *testing.T) {
	for name, n := range projected(t) {
		s := n.NewState()
		n.Init(s, 1)
		want := make([]int, len(n.Params()))
		for i := range want {
			want[i] = len(want) - 1 - i
		}
		for _, outputs := range selections {
			x := newSteps(t, n, s, 3, outputs, meanSquare)
			for range 2 {
				x.run(t, noise(3*16*16))
				if !slices.Equal(x.order, want) {
					t.Fatalf("%s %v: order %v", name, outputs, x.order)
				}
			}
			for _, p := range n.Params() {
				head, has := headOf(p)
				unused := has && !slices.Contains(outputs, head)
				l := largest(x.gradients[p.Offset:][:p.Len])
				if math.IsNaN(l) || (l == 0) != unused {
					t.Errorf("%s %v: the largest gradient of %s is %v", name, outputs, p.Name, l)
				}
			}
		}
	}
}

// The criterion is a sum over its outputs, so the gradients are those of one output at a time, summed. The backward pass
// amplifies rounding as against PyTorch, most in mobilenet_v2 (here 1.3e-4); a gradient that is left out is off by 1.
func TestGradientsOfSeveralOutputsAreSums(t *testing.T) {
	for name, n := range projected(t) {
		s := n.NewState()
		n.Init(s, 1)
		images := noise(3 * 16 * 16)
		single := map[graph.Output]*step{}
		for _, o := range []graph.Output{graph.Logits, graph.Pooled, graph.Projection} {
			single[o] = newStep(t, n, s, 3, o, meanSquare)
			single[o].run(t, images)
		}
		for _, outputs := range selections {
			x := newSteps(t, n, s, 3, outputs, meanSquare)
			x.run(t, images)
			if !slices.Equal(x.statistics, single[graph.Logits].statistics) {
				t.Errorf("%s %v: the forward pass has other bits", name, outputs)
			}
			for i, o := range outputs {
				if got := x.features[i]; !slices.Equal(got, single[o].features[0]) || len(got) != 3*n.Width(o) {
					t.Errorf("%s %v: the criterion sees another %s", name, outputs, o)
				}
			}
			before := 0.0
			for _, p := range n.Params() {
				want, scale := make([]float64, p.Len), 0.0
				for _, o := range outputs {
					part := single[o].gradients[p.Offset:][:p.Len]
					scale += largest(part)
					for i, g := range part {
						want[i] += float64(g)
					}
				}
				worst := 0.0
				for i, g := range x.gradients[p.Offset:][:p.Len] {
					worst = max(worst, math.Abs(float64(g)-want[i]))
				}
				bound := mobileNetV2Tolerance * scale
				if p.Kind == graph.Norm && strings.HasSuffix(p.Name, ".bias") {
					bound += noInfluence * before // what is left of a bias without influence is rounding
				}
				if !(worst <= bound) {
					t.Errorf("%s %v: gradient of %s is off by %.2g of %.2g", name, outputs, p.Name, worst, scale)
				}
				before = scale // the weight comes before its bias
			}
		}
	}
}
