package kernel_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pupil/internal/kernel"
)

// sandwichCheck is a Sandwich with random values, and room for its results.
type sandwichCheck struct {
	kernel.Sandwich
	d             kernel.SandwichGradients
	invStd        [2][]float32 // of Before and After
	dGates        []float32
	dgamma, dbeta [2][]float32
}

// newSandwich takes its inputs from draw and its outputs from room. With gates, squeeze-and-excitation follows.
func newSandwich(g kernel.Conv, act kernel.Activation, gates bool, draw, room func(n int) []float32) *sandwichCheck {
	oh, ow := g.Out()
	in, out, taps := g.N*g.H*g.W*g.C, g.N*oh*ow*g.C, g.R*g.S*g.C
	s := &sandwichCheck{
		Depthwise: g, Before: new(kernel.Norm), After: new(kernel.Norm), X: draw(in), Filters: draw(taps), Y: room(out),
		d: kernel.SandwichGradients{DY: draw(out), DX: room(in), DFilters: room(taps), Before: new(kernel.NormGradient), After: new(kernel.NormGradient)},
	}
	for i, n := range []*kernel.Norm{s.Before, s.After} {
		s.invStd[i], s.dgamma[i], s.dbeta[i] = room(g.C), room(g.C), room(g.C)
		gamma := draw(g.C)
		gamma[0] = 0 // such a channel still has a gradient
		n.Fix(gamma, draw(g.C), draw(g.C), slices.Repeat([]float32{0.5}, g.C), epsilon, act, s.invStd[i])
	}
	if gates || !act.Clamps() {
		s.Z = room(out)
	}
	if gates {
		s.Means, s.dGates, s.d.Gates, s.d.DMeans = room(g.N*g.C), room(g.N*g.C), draw(g.N*g.C), draw(g.N*g.C)
	}
	return s
}

func (s *sandwichCheck) run(ws *kernel.Workspace) {
	if s.Forward(ws); s.Means != nil {
		s.GateGradient(s.d.DY, s.dGates, ws)
	}
	s.Backward(&s.d, ws)
	if s.d.After.FinishFixed(s.invStd[1], s.dgamma[1], s.dbeta[1]); s.d.DX != nil {
		s.d.Before.FinishFixed(s.invStd[0], s.dgamma[0], s.dbeta[0])
	}
}

func (s *sandwichCheck) results() map[string][]float32 {
	return map[string][]float32{
		"Y": s.Y, "Means": s.Means, "dGates": s.dGates, "DX": s.d.DX, "DFilters": s.d.DFilters,
		"dgamma before": s.dgamma[0], "dbeta before": s.dbeta[0], "dgamma after": s.dgamma[1], "dbeta after": s.dbeta[1],
	}
}

// byParts computes the same results layer by layer. z is the convolution's output as the sandwich has it, so that both agree at the kinks.
func (s *sandwichCheck) byParts(t *testing.T, z []float32, ws *kernel.Workspace) map[string][]float32 {
	g, want := s.Depthwise, map[string][]float32{}
	for name, v := range s.results() {
		want[name] = make([]float32, len(v))
	}
	oh, ow := g.Out()
	x, dy := make([]float32, len(s.X)), slices.Clone(s.d.DY)
	s.Before.Apply(s.X, x)
	kernel.DepthwiseForward(g, x, s.Filters, want["Y"], ws)
	near(t, "Z", z, wide(want["Y"]), 1e-5)
	if s.After.Apply(z, want["Y"]); s.Means != nil {
		spread := make([]float32, len(dy))
		kernel.GlobalAvgPoolForward(g.N, oh*ow, g.C, want["Y"], want["Means"])
		kernel.ScaleChannelsBackward(g.N, oh*ow, g.C, want["Y"], s.d.Gates, dy, dy, want["dGates"])
		kernel.GlobalAvgPoolBackward(g.N, oh*ow, g.C, s.d.DMeans, spread)
		kernel.Add(dy, spread, dy)
	}
	var sums kernel.NormGradient
	sums.Gather(s.After, z, dy, dy, ws)
	sums.FinishFixed(s.invStd[1], want["dgamma after"], want["dbeta after"])
	sums.Apply(dy)
	kernel.DepthwiseBackwardWeights(g, x, dy, want["DFilters"], ws)
	kernel.DepthwiseBackwardDataNorm(g, dy, s.Filters, s.Before, s.X, want["DX"], &sums, ws)
	sums.FinishFixed(s.invStd[0], want["dgamma before"], want["dbeta before"])
	sums.Apply(want["DX"])
	return want
}

// sandwichShapes have each width of a tile, one group of channels and several, and eight channels left over.
func sandwichShapes() (shapes []kernel.Conv) {
	for _, s := range [][4]int{{1, 1, 1, 8}, {2, 2, 3, 24}, {3, 5, 5, 296}, {2, 7, 4, 16}, {2, 14, 14, 88}, {1, 3, 19, 32}, {1, 25, 22, 40}, {1, 6, 9, 8}} {
		for form := range 4 {
			size := 3 + form/2*2
			shapes = append(shapes, kernel.Conv{N: s[0], H: s[1], W: s[2], C: s[3], K: s[3], R: size, S: size, Stride: 1 + form%2, Pad: size / 2})
		}
	}
	return shapes
}

// TestSandwich holds that a sandwich gives what its layers give one after the other.
func TestSandwich(t *testing.T) {
	each(t, func(t *testing.T) {
		var ws kernel.Workspace
		for i, g := range sandwichShapes() {
			for k, gates := range []bool{false, true} {
				act := activations[(i+k)%len(activations)]
				t.Run(fmt.Sprintf("%+v/%v/%v", g, act, gates), func(t *testing.T) {
					a, next := newArena(t), normal(70, uint64(i))
					s := newSandwich(g, act, gates, func(n int) []float32 { return input[float32](a, n, next) }, func(n int) []float32 { return output[float32](a, n) })
					s.run(&ws)
					raw := s.Sandwich
					raw.Y, raw.Z = make([]float32, len(s.Y)), make([]float32, len(s.Y))
					raw.Forward(&ws)
					want := s.byParts(t, raw.Z, &ws)
					for name, got := range s.results() {
						terms := float64(len(s.X)) / float64(max(len(got), 1))
						near(t, name, got, wide(want[name]), 3e-5*math.Sqrt(terms))
					}
					s.others(t, &ws)
				})
			}
		}
	})
}

// others holds that the gradients are the same without DX, and with DX in the place of DY.
func (s *sandwichCheck) others(t *testing.T, ws *kernel.Workspace) {
	dx, dFilters := s.d.DX, slices.Clone(s.d.DFilters)
	s.d.DX = nil
	s.run(ws)
	same(t, "DFilters without DX", s.d.DFilters, dFilters)
	if s.Depthwise.Stride == 1 {
		s.d.DX = s.d.DY
		s.run(ws)
		same(t, "DX over DY", s.d.DX, dx)
		again := make([]float32, len(dx))
		s.d.Before.Apply(again)
		if !slices.Equal(again, dx) {
			t.Error("Before is applied to DX a second time")
		}
	}
}

// TestSandwichShared holds that the bits do not depend on how many goroutines share the work, and that one alone allocates nothing.
func TestSandwichShared(t *testing.T) {
	each(t, func(t *testing.T) {
		g := kernel.Conv{N: 7, H: 14, W: 14, C: 104, K: 104, R: 5, S: 5, Stride: 2, Pad: 2}
		build := func() *sandwichCheck {
			return newSandwich(g, kernel.HardSwish, true, func(n int) []float32 { return values(n, uint64(n)) }, func(n int) []float32 { return make([]float32, n) })
		}
		var alone kernel.Workspace
		want := build()
		if n := testing.AllocsPerRun(5, func() { want.run(&alone) }); n != 0 {
			t.Errorf("it allocates %v times", n)
		}
		for _, others := range []int{1, 5} {
			var shared kernel.Workspace
			shared.Share(make(chan struct{}, others))
			got := build()
			got.run(&shared)
			shared.Join()
			for name, v := range want.results() {
				same(t, fmt.Sprintf("%s with %d goroutines", name, 1+others), got.results()[name], v)
			}
		}
	})
}
