package kernel_test

import (
	"math"
	"slices"
	"testing"

	"golang.org/x/sys/cpu"

	"pupil/internal/kernel"
)

// eachInt8 is each, and once more as on a CPU without VNNI.
func eachInt8(t *testing.T, f func(t *testing.T)) {
	each(t, f)
	if has := cpu.X86; has.HasAVXVNNI || has.HasAVX512VNNI {
		defer func() { cpu.X86 = has }()
		cpu.X86.HasAVXVNNI, cpu.X86.HasAVX512VNNI = false, false
		t.Run("without VNNI", func(t *testing.T) { each(t, f) })
	}
}

// TestInt8 holds that every implementation gives the same bits, for every shape of tiles, taps and groups of images, and that these are near
// what float32 gives.
func TestInt8(t *testing.T) {
	for _, g := range []kernel.Conv{
		{N: 1, H: 1, W: 1, C: 16, K: 1, R: 1, S: 1, Stride: 1},
		{N: 3, H: 5, W: 4, C: 64, K: 40, R: 1, S: 1, Stride: 1},
		{N: 2, H: 3, W: 3, C: 1200, K: 17, R: 1, S: 1, Stride: 1},
		{N: 5, H: 7, W: 7, C: 20, K: 33, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 2, H: 9, W: 6, C: 72, K: 24, R: 3, S: 3, Stride: 2, Pad: 1},
		{N: 1, H: 30, W: 30, C: 32, K: 64, R: 3, S: 3, Stride: 1, Pad: 1},
		{N: 2, H: 8, W: 8, C: 128, K: 16, R: 1, S: 1, Stride: 2},
		{N: 3, H: 11, W: 7, C: 76, K: 43, R: 3, S: 3, Stride: 1, Pad: 1},
	} {
		for i := range 6 {
			format, signed := []kernel.Format{kernel.Int8Nearest, kernel.Int8, kernel.Int16}[i/2], i%2 == 1
			if !g.Quantizes(format) {
				continue
			}
			oh, ow := g.Out()
			var before []float32
			eachInt8(t, func(t *testing.T) {
				a := newArena(t)
				next := normal(uint64(g.C), uint64(g.K))
				positive := func() float64 { return math.Max(next(), 0) }
				var x []float32
				if signed {
					x = input[float32](a, g.N*g.H*g.W*g.C, next)
				} else {
					x = input[float32](a, g.N*g.H*g.W*g.C, positive)
				}
				w, shift := input[float32](a, g.R*g.S*g.C*g.K, next), input[float32](a, g.K, next)
				residual, y, want := input[float32](a, g.N*oh*ow*g.K, next), output[float32](a, g.N*oh*ow*g.K), make([]float32, g.N*oh*ow*g.K)
				var ws kernel.Workspace
				e := kernel.Epilogue{Shift: shift, Residual: residual, Act: kernel.ReLU}
				kernel.ConvForwardQuantized(g, x, kernel.Quantize(g, w, format, signed), e, y, &ws)
				kernel.ConvForwardPacked(g, x, kernel.PackConv(g, w), e, want, &ws)
				var off, size float64
				for i, v := range want {
					off += math.Pow(float64(y[i]-v), 2)
					size += float64(v) * float64(v)
				}
				if off = math.Sqrt(off / size); off > 0.02 || format == kernel.Int16 && off > 0.002 {
					t.Errorf("%+v, format %d, signed %t: %.1f%% off", g, format, signed, 100*off)
				}
				if before != nil {
					same(t, "y", y, before)
				}
				before = append([]float32(nil), y...)
			})
		}
	}
}

// TestInt8Extremes holds that sums are exact at the bounds of Winograd's algorithm in integers: with the largest transformed values, with
// the most channels at which its sums have room, and with more.
func TestInt8Extremes(t *testing.T) {
	for _, channels := range []int{112, 116} {
		g := kernel.Conv{N: 2, H: 18, W: 18, C: channels, K: 64, R: 3, S: 3, Stride: 1}
		x := slices.Repeat([]float32{255}, g.N*g.H*g.W*g.C)
		for pixel := range g.H * g.W { // the first image has squares of 2 x 2
			if (pixel/g.W/2+pixel%g.W/2)%2 == 1 {
				clear(x[pixel*g.C:][:g.C])
			}
		}
		w := slices.Repeat([]float32{127, -127}, 9*g.C*g.K/2)
		want := make([]float32, g.N*16*16*g.K)
		for i := range want {
			n, row, col, sum := i/g.K/256, i/g.K/16%16, i/g.K%16, 0
			for tap := range 9 {
				sum += g.C * int(x[((n*g.H+row+tap/3)*g.W+col+tap%3)*g.C]*w[i%2])
			}
			want[i] = float32(sum)
		}
		eachInt8(t, func(t *testing.T) {
			y := make([]float32, len(want))
			kernel.ConvForwardQuantized(g, x, kernel.Quantize(g, w, kernel.Int8, false), kernel.Epilogue{}, y, new(kernel.Workspace))
			same(t, "y", y, want)
		})
	}
}

// TestInt8NoNumber holds that an image with a value that is no number, or infinite, gives none, and does not touch the others.
func TestInt8NoNumber(t *testing.T) {
	g := kernel.Conv{N: 3, H: 4, W: 4, C: 16, K: 16, R: 1, S: 1, Stride: 1}
	eachInt8(t, func(t *testing.T) {
		for _, odd := range []float64{math.NaN(), math.Inf(1)} {
			x := values(g.N*g.H*g.W*g.C, 1)
			x[300] = float32(odd)
			y := make([]float32, g.N*g.H*g.W*g.K)
			var ws kernel.Workspace
			kernel.ConvForwardQuantized(g, x, kernel.Quantize(g, values(g.C*g.K, 2), kernel.Int16, true), kernel.Epilogue{}, y, &ws)
			for i, v := range y {
				if image := i / (g.H * g.W * g.K); math.IsNaN(float64(v)) != (image == 1) {
					t.Fatalf("with %v in image 1, image %d gives %v", odd, image, v)
				}
			}
		}
	})
}

// TestInt16Extremes holds that sums fit 32 bits when all inputs and weights are the largest.
func TestInt16Extremes(t *testing.T) {
	for _, channels := range []int{16, 20, 1000, 4096} {
		g := kernel.Conv{N: 1, H: 2, W: 2, C: channels, K: 2, R: 1, S: 1, Stride: 1}
		eachInt8(t, func(t *testing.T) {
			y, w := make([]float32, 8), kernel.Quantize(g, slices.Repeat([]float32{1, -1}, g.C), kernel.Int16, false)
			kernel.ConvForwardQuantized(g, slices.Repeat([]float32{1}, 4*g.C), w, kernel.Epilogue{}, y, new(kernel.Workspace))
			if want := float64(channels); math.Abs(float64(y[0])/want-1) > 1e-6 || y[1] != -y[0] {
				t.Errorf("%d products of 1 and ±1 give %v", channels, y[:2])
			}
		})
	}
}

// TestInt8KeepsWindowSums holds that rounding errors cancel on an even surface, where those of the nearest weights add up.
func TestInt8KeepsWindowSums(t *testing.T) {
	g := kernel.Conv{N: 1, H: 3, W: 3, C: 16, K: 1, R: 3, S: 3, Stride: 1}
	w := slices.Repeat([]float32{0.4}, 9*g.C)
	w[0] = 127
	const exact = 127 + 143*0.4
	for format, bounds := range map[kernel.Format][2]float64{kernel.Int8Nearest: {57, 58}, kernel.Int8: {0, 16 * 0.5}} {
		y := make([]float32, 1)
		kernel.ConvForwardQuantized(g, slices.Repeat([]float32{1}, len(w)), kernel.Quantize(g, w, format, false), kernel.Epilogue{}, y, new(kernel.Workspace))
		if off := math.Abs(float64(y[0]) - exact); off < bounds[0] || off > bounds[1] {
			t.Errorf("format %d is %.1f off; want %v", format, off, bounds)
		}
	}
}
