package benchmark

import (
	"math"
	"strings"

	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
)

const (
	seed      = 1
	classes   = 10
	headWidth = 64
)

func student(s scale) arch.Config {
	return arch.Config{Architecture: "mobilenet_v3_large", Width: s.width, Outputs: classes, Projection: s.heads * headWidth, Size: s.size, Channels: 3}
}

func teacher(s scale) arch.Config {
	const patch = 14
	return arch.Config{Architecture: "dinov2", Width: 1, Size: s.size, Channels: 3, Transformer: arch.Transformer{
		Width: s.heads * headWidth, Depth: s.depth, Heads: s.heads, Hidden: 4 * s.heads * headWidth, Activation: graph.GELU, Epsilon: 1e-6,
		Biases: "qkv", LayerScale: true, Patch: patch, Class: true, Positioned: 1, Pool: arch.ByClass,
		Grid: 2*s.size/patch + 1, Resampling: graph.Bicubic, // DINOv2's positions are for larger images
	}}
}

// seeded returns a network whose weights keep activations near 1, as trained ones do.
func seeded(c arch.Config) (*nn.Network, *graph.State, error) {
	n, err := nn.New(c)
	if err != nil {
		return nil, nil, err
	}
	state, r := n.NewState(), random.New(random.PurposeTest, seed)
	draw := func(p *graph.Param) []float32 {
		switch {
		case len(p.Shape) > 1:
			bound := math.Sqrt(4 / float64(p.Len/p.Shape[0])) // a square root is rounded alike everywhere
			return uniform[float32](r, p.Len, -bound, bound)
		case strings.HasSuffix(p.Name, "bias"):
			return uniform[float32](r, p.Len, -0.25, 0.25)
		}
		return uniform[float32](r, p.Len, 0.75, 1.25)
	}
	for _, p := range n.Graph().Params {
		copy(p.Of(state.Params), draw(p))
	}
	for _, p := range n.Graph().Fixed {
		state.Fixed = append(state.Fixed, draw(p))
	}
	return n, state, nil
}

// images returns a batch of noise, so that a fault in decoding does not fail the networks' checks too.
func (s scale) images() []float32 {
	return uniform[float32](random.New(random.PurposeTest, seed, 1), s.batch*s.size*s.size*3, -2, 2)
}

func uniform[T float32 | float64](r *random.Stream, n int, low, high float64) []T {
	values := make([]T, n)
	for i := range values {
		values[i] = T(r.Uniform(low, high))
	}
	return values
}
