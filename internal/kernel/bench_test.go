package kernel_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"pupil/internal/kernel"
)

// values returns n numbers of the standard normal distribution.
func values(n int, words ...uint64) []float32 {
	next := normal(words...)
	v := make([]float32, n)
	for i := range v {
		v[i] = float32(next())
	}
	return v
}

// rate runs a kernel and reports its arithmetic per second, or its traffic with memory, and the same of its fastest run
// (what other programs on the machine do not disturb).
func rate(b *testing.B, flops float64, bytes int, f func()) {
	f()
	b.ReportAllocs()
	best := time.Duration(math.MaxInt64)
	for b.Loop() {
		start := time.Now()
		f()
		best = min(best, time.Since(start))
	}
	if bytes > 0 {
		b.SetBytes(int64(bytes))
		b.ReportMetric(float64(bytes)/best.Seconds()/1e9, "best-GB/s")
	}
	if flops > 0 {
		b.ReportMetric(flops*float64(b.N)/b.Elapsed().Seconds()/1e9, "GFLOP/s")
		b.ReportMetric(flops/best.Seconds()/1e9, "best-GFLOP/s")
	}
}

func BenchmarkGemm(b *testing.B) {
	for _, s := range [][3]int{
		{1024, 1024, 1024}, {16 * 14 * 14, 96, 16}, {16 * 14 * 14, 16, 96}, {16 * 14 * 14, 24, 144}, {64, 10, 1280},
	} {
		m, n, k := s[0], s[1], s[2]
		for _, trans := range []string{"NN", "TN", "NT"} {
			x, y, z := values(m*k, 1), values(k*n, 2), make([]float32, m*n)
			lda, ldb := k, n
			if trans == "TN" {
				lda = m
			}
			if trans == "NT" {
				ldb = k
			}
			b.Run(fmt.Sprintf("%dx%dx%d/%s", m, n, k, trans), func(b *testing.B) {
				var ws kernel.Workspace
				rate(b, 2*float64(m)*float64(n)*float64(k), 0, func() {
					kernel.Gemm(trans == "TN", trans == "NT", m, n, k, x, lda, y, ldb, false, z, n, &ws)
				})
			})
		}
	}
}

func BenchmarkConv(b *testing.B) {
	for _, g := range []kernel.Conv{
		{N: 16, H: 28, W: 28, C: 8, K: 8, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 16, H: 28, W: 28, C: 16, K: 16, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 16, H: 28, W: 28, C: 32, K: 32, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 16, H: 28, W: 28, C: 64, K: 64, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 16, H: 28, W: 28, C: 32, K: 64, R: 3, S: 3, Stride: 2, Pad: 1},
		{N: 16, H: 4, W: 4, C: 512, K: 512, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 16, H: 32, W: 32, C: 3, K: 64, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 2, H: 224, W: 224, C: 3, K: 64, R: 7, S: 7, Stride: 2, Pad: 3},
		{N: 16, H: 16, W: 16, C: 16, K: 96, R: 1, S: 1, Stride: 1, Pad: 0},
		{N: 16, H: 16, W: 16, C: 96, K: 24, R: 1, S: 1, Stride: 1, Pad: 0},
	} {
		h, w := g.Out()
		flops := 2 * float64(g.N*h*w*g.K) * float64(g.R*g.S*g.C)
		x, f := values(g.N*g.H*g.W*g.C, 1), values(g.R*g.S*g.C*g.K, 2)
		y := values(g.N*h*w*g.K, 3)
		dx, df, out := make([]float32, len(x)), make([]float32, len(f)), make([]float32, len(y))
		name := fmt.Sprintf("%dx%d_s%d_%dto%d_%dx%dx%d", g.R, g.S, g.Stride, g.C, g.K, g.N, g.H, g.W)
		for _, pass := range []struct {
			name string
			run  func(ws *kernel.Workspace)
		}{
			{"forward", func(ws *kernel.Workspace) { kernel.ConvForward(g, x, f, out, ws) }},
			{"data", func(ws *kernel.Workspace) { kernel.ConvBackwardData(g, y, f, dx, ws) }},
			{"weights", func(ws *kernel.Workspace) { kernel.ConvBackwardWeights(g, x, y, df, ws) }},
		} {
			b.Run(name+"/"+pass.name, func(b *testing.B) {
				var ws kernel.Workspace
				rate(b, flops, 0, func() { pass.run(&ws) })
			})
		}
	}
}

func BenchmarkElementwise(b *testing.B) {
	const n = 1 << 18
	x, y, z := values(n, 1), values(n, 2), make([]float32, n)
	q, r, h := make([]int32, n), make([]int32, n), make([]int16, n)
	for _, k := range []struct {
		name  string
		bytes int
		run   func()
	}{
		{"Add", 12 * n, func() { kernel.Add(x, y, z) }},
		{"ReLU", 8 * n, func() { kernel.ActForward(kernel.ReLU, x, z) }},
		{"HardSwish", 8 * n, func() { kernel.ActForward(kernel.HardSwish, x, z) }},
		{"HardSwishBackward", 12 * n, func() { kernel.ActBackward(kernel.HardSwish, x, y, z) }},
		{"GlobalAvgPool", 4 * n, func() { kernel.GlobalAvgPoolForward(16, 64, 256, x, z) }},
		{"ToFixed32", 8 * n, func() { kernel.ToFixed32(q, x, -20, 1<<24) }},
		{"AddFixed32", 12 * n, func() { kernel.AddFixed32(r, q) }},
		{"FromFixed32", 8 * n, func() { kernel.FromFixed32(z, r, -20) }},
		{"ToFixed16", 14 * n, func() { kernel.ToFixed16(h, z, x, y, -10, 4095) }},
		{"AddFixed16", 6 * n, func() { kernel.AddFixed16(h, h) }},
		{"FromFixed16", 6 * n, func() { kernel.FromFixed16(z, h, -10) }},
	} {
		b.Run(k.name, func(b *testing.B) {
			rate(b, 0, k.bytes, k.run)
		})
	}
}

func BenchmarkMaxPool(b *testing.B) {
	g := kernel.Conv{N: 2, H: 112, W: 112, C: 64, K: 64, R: 3, S: 3, Stride: 2, Pad: 1}
	x, y := values(g.N*g.H*g.W*g.C, 1), make([]float32, g.N*56*56*64)
	argmax := make([]int32, len(y))
	for name, a := range map[string][]int32{"inference": nil, "training": argmax} {
		b.Run(name, func(b *testing.B) {
			rate(b, 0, 4*(len(x)+len(y)), func() { kernel.MaxPoolForward(g, x, y, a) })
		})
	}
}

// BenchmarkFrozen compares the ways to compute a layer of a frozen network, by the arithmetic of a direct one: packed filters with an
// epilogue, and Winograd's algorithm with the same.
func BenchmarkFrozen(b *testing.B) {
	for _, g := range []kernel.Conv{
		{N: 8, H: 32, W: 32, C: 64, K: 64, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 8, H: 16, W: 16, C: 128, K: 128, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 8, H: 8, W: 8, C: 256, K: 256, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 8, H: 4, W: 4, C: 512, K: 512, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 2, H: 14, W: 14, C: 256, K: 256, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 2, H: 7, W: 7, C: 512, K: 512, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 8, H: 32, W: 32, C: 64, K: 128, R: 3, S: 3, Stride: 2, Pad: 1},
		{N: 8, H: 28, W: 28, C: 256, K: 256, R: 3, S: 3, Stride: 2, Pad: 1},
		{N: 8, H: 28, W: 28, C: 16, K: 16, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 2, H: 56, W: 56, C: 64, K: 256, R: 1, S: 1, Stride: 1, Pad: 0},
	} {
		h, w := g.Out()
		flops := 2 * float64(g.N*h*w*g.K) * float64(g.R*g.S*g.C)
		x, f := values(g.N*g.H*g.W*g.C, 1), values(g.R*g.S*g.C*g.K, 2)
		y, shift := make([]float32, g.N*h*w*g.K), values(g.K, 3)
		e := kernel.Epilogue{Shift: shift, Act: kernel.ReLU}
		ways := map[string]func(ws *kernel.Workspace) func(){
			"packed": func(ws *kernel.Workspace) func() {
				p := kernel.PackConv(g, f)
				return func() { kernel.ConvForwardPacked(g, x, p, e, y, ws) }
			},
		}
		if g.Winograd() {
			ways["winograd"] = func(ws *kernel.Workspace) func() {
				p := kernel.PackWinograd(g, f)
				return func() { kernel.ConvForwardPacked(g, x, p, e, y, ws) }
			}
		}
		for _, way := range []string{"packed", "winograd"} {
			if ways[way] != nil {
				b.Run(fmt.Sprintf("%dx%d_s%d_%dto%d_%dx%dx%d/%s", g.R, g.S, g.Stride, g.C, g.K, g.N, g.H, g.W, way), func(b *testing.B) {
					rate(b, flops, 0, ways[way](new(kernel.Workspace)))
				})
			}
		}
	}
}
