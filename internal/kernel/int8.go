package kernel

import (
	"fmt"
	"math"
	"slices"
)

// Quantized are the filters of a frozen convolution as integers, with a scale for each output channel.
//
// ConvForwardQuantized rounds its input to integers as well, with a scale for each image. Their products are added up exactly, and
// all that follows is rounded after each operation, so every implementation gives the same bits.
type Quantized struct {
	geometry Conv
	format   Format
	levels   float32   // the largest magnitude of a rounded input
	scales   []float32 // [K], filled up to whole tiles
	packed   packedInt8
}

// Format says to which integers a convolution is rounded.
type Format uint8

const (
	// Int8Nearest rounds each weight to the nearest of -127 to 127, and inputs to 255 levels, or to 127 on each side of 0.
	Int8Nearest Format = iota + 1

	// Int8 has the same range, but also keeps the sum of each window's weights within half a step. Neighbouring pixels are alike, so
	// the errors of a window then cancel (Guo et al., "SQuant", 2022).
	Int8

	// Int16 rounds inputs to 4,095 levels on each side of 0, and weights as finely as sums of 32 bits allow. It is for windows of 1 x 1,
	// whose errors cannot cancel in that way.
	Int16
)

// int16Levels is the largest magnitude of an input in Int16.
const int16Levels = 1<<12 - 1

// Quantizes reports whether a convolution can have a format. With few channels it would gain nothing.
func (g Conv) Quantizes(f Format) bool {
	if f == Int16 && (g.R*g.S > 1 || g.Pad+g.PadEnd > 0 || g.C > 1<<12) {
		return false
	}
	return g.C%4 == 0 && g.C >= 16 && g.R*g.S*g.C <= 1<<16
}

// QuantizingPays reports whether ConvForwardQuantized is faster than ConvForwardPacked on this CPU.
func QuantizingPays() bool { return int8Pays() }

// Quantize rounds and arranges the filters w [R, S, C, K] of a convolution that Quantizes. signed reports whether its inputs may be below 0.
func Quantize(g Conv, w []float32, f Format, signed bool) *Quantized {
	g.check("Quantize")
	checkLen("Quantize", "w", len(w), g.R*g.S*g.C*g.K)
	if !g.Quantizes(f) {
		panic(fmt.Sprintf("kernel: Quantize: unsuitable geometry %+v", g))
	}
	p := &Quantized{geometry: g, format: f, levels: 255, scales: make([]float32, panelsOf(g.K)*tileCols)}
	if f == Int16 {
		p.levels = int16Levels
	} else if signed {
		p.levels = 127
	}
	w = w[:g.R*g.S*g.C*g.K]
	largest, total, factors := make([]float32, g.K), make([]float64, g.K), make([]float32, g.K)
	for row := range slices.Chunk(w, g.K) {
		for k, v := range row {
			largest[k], total[k] = max(largest[k], v, -v), total[k]+math.Abs(float64(v))
		}
	}
	for k, top := range largest {
		steps := float32(127)
		if f == Int16 { // the magnitudes of a filter add up to less than 2^31 / 2^12, also if each is rounded up
			steps = float32(min(math.MaxInt16, math.Floor(float64(1<<19-g.C)*float64(top)/total[k])))
		}
		factors[k], p.scales[k] = levels(math.Float32bits(top), steps)
	}
	whole := make([]float32, 0, len(w))
	for row := range slices.Chunk(w, g.K) {
		for k, v := range row {
			whole = append(whole, nearest(v, factors[k]))
		}
	}
	if f == Int8 {
		keepWindowSums(w, whole, factors, g.C*g.K)
	}
	p.packed = packInt8(g, whole, f, signed)
	return p
}

// keepWindowSums changes rounded weights [taps, C, K] until the rounding errors of each window add up to half a step at most. It rounds
// those weights the other way that were nearest to it. windows is C K.
func keepWindowSums(w, whole, factors []float32, windows int) {
	errs := make([]float32, len(w)/windows)
	for first := range windows {
		var sum float32
		for tap := range errs {
			at := tap*windows + first
			errs[tap] = float32(w[at]*factors[first%len(factors)]) - whole[at]
			sum += errs[tap]
		}
		for sum > 0.5 || sum < -0.5 {
			step, worst := float32(1), slices.Max(errs)
			if sum < 0 {
				step, worst = -1, slices.Min(errs)
			}
			tap := slices.Index(errs, worst)
			if tap < 0 { // an infinite weight, whose scale is no number
				break
			}
			at := tap*windows + first
			whole[at], errs[tap], sum = max(-127, min(127, whole[at]+step)), worst-step, sum-step
		}
	}
}

// QuantizedLen is how many values of 4 bytes Quantize keeps.
func QuantizedLen(g Conv, f Format) int { return packedInt8Len(g, f) + panelsOf(g.K)*tileCols }

// levels are the factor that spreads numbers over so many whole ones on each side, and the scale that undoes it, from the bits of the largest
// magnitude. If that is infinite or no number, the scale is no number, and so is all that is made of it.
func levels(largest uint32, count float32) (factor, scale float32) {
	const least = 1e-30 // below, the factor could be infinite
	v := math.Float32frombits(largest)
	switch {
	case v < least:
		return 0, 0
	case !(v <= math.MaxFloat32):
		return 0, float32(math.NaN())
	}
	return count / v, v / count
}

// nearest rounds a product below 2^22 to an integer, halves to the even one.
func nearest(v, factor float32) float32 {
	const shift = 3 << 22 // from here on float32 has integers only
	return float32(float32(v*factor)+shift) - shift
}

// ConvForwardQuantized is about ConvForwardPacked, with filters that Quantize arranged.
func ConvForwardQuantized(g Conv, x []float32, w *Quantized, e Epilogue, y []float32, ws *Workspace) {
	const function = "ConvForwardQuantized"
	g.check(function)
	if p := w.geometry; p.R != g.R || p.S != g.S || p.C != g.C || p.K != g.K || p.Stride != g.Stride {
		panic(fmt.Sprintf("kernel: %s: filters of %+v for the geometry %+v", function, p, g))
	}
	oh, ow := g.Out()
	checkLen(function, "x", len(x), g.N*g.H*g.W*g.C)
	checkLen(function, "y", len(y), g.N*oh*ow*g.K)
	e.check(function, g.K, g.N*oh*ow*g.K)
	if g.N == 0 {
		return
	}
	w.packed.convolve(g, x[:g.N*g.H*g.W*g.C], w, e.follow(g.K, ws), y[:g.N*oh*ow*g.K], ws)
}

// integerFilters are a Quantized's filters for kernels that know float32 only, which adds up integers exactly as long as they are below 2^24.
type integerFilters struct{ filters []float32 }

// exactDepth is how many products may be added up: 512 * 255 * 127 < 2^24.
const exactDepth = 512

func (p *integerFilters) convolve(g Conv, x []float32, w *Quantized, e follow, y []float32, ws *Workspace) {
	image := len(x) / g.N
	whole, scales := grow(&ws.whole, len(x)), grow(&ws.scales, g.N)
	for n := range g.N {
		x, whole := x[n*image:][:image], whole[n*image:][:image]
		factor, scale := levels(largestBitsGeneric(x), w.levels)
		scales[n] = scale
		for i, v := range x {
			whole[i] = nearest(v, factor)
		}
	}
	sums, products := grow(&ws.sums, len(y)), grow(&ws.exact, len(y))
	clear(sums)
	if w.format == Int16 {
		p.sumInt16(g, whole, sums)
	} else {
		p.sumInt8(g, whole, sums, products, ws)
	}
	for i := 0; i < len(y); i += g.K {
		scale, row := scales[i/(len(y)/g.N)], y[i:][:g.K]
		for k, sum := range sums[i:][:g.K] {
			v := float32(float32(sum) * float32(scale*w.scales[k]))
			if e.shift != nil {
				v += e.shift[k]
			}
			if e.old != nil {
				v += e.old[i+k]
			}
			products[i+k] = v
		}
		activate(e.act, products[i:][:g.K], row)
	}
}

// sumInt8 adds the products of a convolution to sums, in parts that float32 holds exactly.
func (p *integerFilters) sumInt8(g Conv, x []float32, sums []int32, part []float32, ws *Workspace) {
	l := g.tapped(ws)
	taps, depth := l.taps, min(l.depth, exactDepth)
	for first := 0; first < len(taps); first += exactDepth / depth {
		l.taps = taps[first:min(first+exactDepth/depth, len(taps))]
		for c := 0; c < g.C; c += depth {
			l.depth = min(depth, g.C-c)
			l.multiply(x[c:], right{values: p.filters[c*g.K:], ld: g.K}, g.K, follow{}, part, ws)
			for i, v := range part {
				sums[i] += int32(v)
			}
		}
	}
}

// sumInt16 adds those of a convolution of 1 x 1, which float32 does not hold.
func (p *integerFilters) sumInt16(g Conv, x []float32, sums []int32) {
	oh, ow := g.Out()
	for i := range g.N * oh * ow {
		pixel, row := (i/(oh*ow)*g.H+i/ow%oh*g.Stride)*g.W+i%ow*g.Stride, sums[i*g.K:][:g.K]
		for c, v := range x[pixel*g.C:][:g.C] {
			for k, w := range p.filters[c*g.K:][:g.K] {
				row[k] += int32(v) * int32(w)
			}
		}
	}
}

// largestBitsGeneric returns the largest bits of x without their signs: those of the largest magnitude, and more where one is no number.
func largestBitsGeneric(x []float32) (largest uint32) {
	for _, v := range x {
		largest = max(largest, math.Float32bits(v)&^(1<<31))
	}
	return largest
}
