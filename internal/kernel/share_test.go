package kernel_test

import (
	"fmt"
	"strings"
	"testing"

	"pupil/internal/kernel"
	"pupil/internal/tools/testsweep"
)

// TestShare holds that results do not depend on how many goroutines share the work, bit for bit: of every function that
// lets others take part, for shapes that are worth it.
func TestShare(t *testing.T) {
	values, next := make([]float32, 100_003), normal(60, 0) // a prime number of them, so that no rows repeat
	for i := range values {
		values[i] = float32(next())
	}
	each(t, func(t *testing.T) {
		const most = 6 // goroutines
		places := make(chan struct{}, most-1)
		var alone, shared kernel.Workspace
		shared.Share(places)
		for i, g := range testsweep.Every(6, []kernel.Conv{
			{N: 3, H: 31, W: 33, C: 24, K: 40, R: 1, S: 1, Stride: 1},
			{N: 9, H: 14, W: 14, C: 96, K: 24, R: 1, S: 1, Stride: 1},
			{N: 5, H: 7, W: 7, C: 260, K: 1100, R: 1, S: 1, Stride: 1},
			{N: 4, H: 30, W: 30, C: 3, K: 16, R: 3, S: 3, Stride: 2, Pad: 1},
			{N: 7, H: 16, W: 15, C: 32, K: 24, R: 3, S: 3, Stride: 1, Pad: 1},
			{N: 3, H: 16, W: 16, C: 40, K: 48, R: 1, S: 1, Stride: 2},
			{N: 7, H: 32, W: 30, C: 40, K: 40, R: 3, S: 3, Stride: 1, Pad: 1},
			{N: 6, H: 33, W: 31, C: 56, K: 56, R: 3, S: 3, Stride: 2, Pad: 1},
			{N: 3, H: 28, W: 28, C: 72, K: 72, R: 5, S: 5, Stride: 1, Pad: 2},
			{N: 1, H: 7, W: 7, C: 260, K: 1030, R: 1, S: 1, Stride: 1},
			{N: 1, H: 45, W: 45, C: 68, K: 24, R: 1, S: 1, Stride: 1},
			{N: 1, H: 7, W: 7, C: 96, K: 104, R: 3, S: 3, Stride: 1, Pad: 1},
		}) {
			counts := []int{2, 3, most}
			if kernel.Name() == "generic" { // it takes many times as long: the shapes take turns
				counts = counts[i%3:][:1]
			}
			for _, depthwise := range []bool{false, true} {
				if depthwise && g.C != g.K {
					continue
				}
				t.Run(fmt.Sprintf("%+v/%v", g, depthwise), func(t *testing.T) {
					want := layerResults(g, depthwise, values, &alone)
					for _, workers := range counts {
						shared.Join()
						for range most - workers {
							places <- struct{}{}
						}
						got := layerResults(g, depthwise, values, &shared)
						for name, v := range want {
							same(t, fmt.Sprintf("%s with %d goroutines", name, workers), got[name], v)
						}
						for range most - workers {
							<-places
						}
					}
					shared.Join()
					if len(places) > 0 {
						t.Errorf("%d places are still taken", len(places))
					}
				})
			}
		}
	})
}

// layerResults is what the functions of a layer compute: a convolution between two norms, in training and frozen. Its
// inputs go round some values.
func layerResults(g kernel.Conv, depthwise bool, values []float32, ws *kernel.Workspace) map[string][]float32 {
	at := 0
	draw := func(n int) []float32 {
		v := make([]float32, n)
		for rest := v; len(rest) > 0; {
			copied := copy(rest, values[at:])
			rest, at = rest[copied:], (at+copied)%len(values)
		}
		return v
	}
	oh, ow := g.Out()
	pixels, rows, taps := g.N*g.H*g.W, g.N*oh*ow, g.R*g.S*g.C
	if !depthwise {
		taps *= g.K
	}
	x, w, dy := draw(pixels*g.C), draw(taps), draw(rows*g.K)
	results := map[string][]float32{}
	out := func(name string, n int) []float32 {
		results[name] = make([]float32, n)
		return results[name]
	}

	// The norm before, of a convolution that copies.
	var m kernel.Moments
	var before, after kernel.Norm
	ones := make([]float32, g.C)
	for i := range ones {
		ones[i] = 1
	}
	copied := kernel.Conv{N: g.N, H: g.H, W: g.W, C: g.C, K: g.C, R: 1, S: 1, Stride: 1}
	kernel.DepthwiseForwardNorm(copied, x, nil, ones, out("copy", len(x)), &m, ws)
	invStd := [2][]float32{out("invStd before", g.C), out("invStd", g.K)}
	m.Norm(draw(g.C), draw(g.C), epsilon, kernel.ReLU6, out("mean before", g.C), invStd[0], out("variance before", g.C), &before)

	y := out("y", len(dy))
	if depthwise {
		kernel.DepthwiseForwardNorm(g, x, &before, w, y, &m, ws)
		kernel.DepthwiseBackwardWeightsNorm(g, x, &before, dy, out("dw alone", taps), ws)
		kernel.DepthwiseBackwardData(g, dy, w, out("dx alone", len(x)), ws)
		kernel.DepthwiseForwardThen(g, x, w, draw(g.C), kernel.ReLU, out("frozen", len(y)), ws)
	} else {
		kernel.ConvForwardNorm(g, x, &before, w, y, &m, ws)
		kernel.ConvBackwardWeightsNorm(g, x, &before, dy, out("dw alone", taps), ws)
		kernel.ConvBackwardData(g, dy, w, out("dx alone", len(x)), ws)
		if g.Pointwise() {
			kernel.Gemm(true, false, g.C, g.K, rows, x, g.C, dy, g.K, false, out("dw of a linear layer", taps), g.K, ws)
		}
		e := kernel.Epilogue{Shift: draw(g.K), Residual: dy, Act: kernel.ReLU}
		kernel.ConvForwardPacked(g, x, kernel.PackConv(g, w), e, out("frozen", len(y)), ws)
		if g.Quantizes(kernel.Int16) {
			kernel.ConvForwardQuantized(g, x, kernel.Quantize(g, w, kernel.Int16, true), e, out("int16", len(y)), ws)
		}
		if g.Quantizes(kernel.Int8) {
			kernel.ConvForwardQuantized(g, x, kernel.Quantize(g, w, kernel.Int8, true), e, out("int8", len(y)), ws)
		}
		if g.Winograd() {
			kernel.ConvForwardPacked(g, x, kernel.PackWinograd(g, w), e, out("Winograd", len(y)), ws)
		}
		if g.Winograd() && g.Stride == 1 {
			kernel.WinogradForwardNorm(g, x, &before, w, out("Winograd in training", len(y)), nil, ws)
			kernel.WinogradBackwardWeightsNorm(g, x, &before, dy, out("dw by Winograd", taps), ws)
			kernel.WinogradBackwardData(g, dy, w, out("dx by Winograd", len(x)), ws)
		}
	}
	m.Norm(draw(g.K), draw(g.K), epsilon, kernel.HardSwish, out("mean", g.K), invStd[1], out("variance", g.K), &after)

	var sums, s kernel.NormGradient
	dz, dx := out("dz", len(dy)), out("dx", len(x))
	sums.Gather(&after, y, dy, dz, ws)
	sums.Finish(invStd[1], out("dgamma", g.K), out("dbeta", g.K))
	if g.Fused(depthwise) {
		b := kernel.Backward{After: &sums, X: x, In: &before, W: w, DX: dx, S: &s, DW: out("dw", taps)}
		if depthwise {
			kernel.DepthwiseBackward(g, &b, ws)
		} else {
			kernel.ConvBackward(g, &b, ws)
		}
	} else if depthwise {
		kernel.DepthwiseBackwardDataNorm(g, dy, w, &before, x, dx, &s, ws)
	} else {
		kernel.ConvBackwardDataNorm(g, dy, w, &before, x, dx, &s, ws)
	}
	s.Finish(invStd[0], out("dgamma before", g.C), out("dbeta before", g.C))
	return results
}

// TestDivide holds that ranges cover all, each once, however many goroutines take part.
func TestDivide(t *testing.T) {
	for room := range 4 {
		var ws kernel.Workspace
		ws.Share(make(chan struct{}, room))
		for _, n := range []int{1, 2, 3, 1000} {
			seen := make([]int32, n)
			ws.Divide(n, 1<<22, func(from, to int) {
				for i := from; i < to; i++ {
					seen[i]++
				}
			})
			for i, k := range seen {
				if k != 1 {
					t.Errorf("room for %d others: %d of %d was done %d times", room, i, n, k)
				}
			}
		}
		ws.Join()
	}
}

// TestSharedPanic holds that a panic of another goroutine is the caller's, and gives its place back.
func TestSharedPanic(t *testing.T) {
	var ws kernel.Workspace
	places := make(chan struct{}, 3)
	ws.Share(places)
	defer func() {
		if s, ok := recover().(string); !ok || !strings.Contains(s, "broken") {
			t.Errorf("the panic is %v", s)
		}
		ws.Join()
		if len(places) > 0 {
			t.Errorf("%d places are still taken", len(places))
		}
	}()
	ws.Divide(4, 1<<22, func(from, _ int) {
		if from == 2 {
			panic("broken")
		}
	})
}
