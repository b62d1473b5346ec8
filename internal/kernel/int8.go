package kernel

import (
	"fmt"
	"math"
)

// PackedInt8 are the filters of a frozen convolution as whole numbers from -127 to 127, with a scale for each output channel.
//
// ConvForwardInt8 rounds what it is given to whole numbers as well, with a scale for each image. Their products are added up exactly, and
// all that follows is rounded after each operation, so every implementation gives the same bits.
type PackedInt8 struct {
	geometry Conv
	signed   bool      // inputs may be below 0
	scales   []float32 // [K], filled up to whole tiles
	packed   packedInt8
}

// Int8 tells whether there is a PackedInt8 for a convolution. With few channels it would gain nothing.
func (g Conv) Int8() bool { return g.C%4 == 0 && g.C >= 16 && g.R*g.S*g.C <= 1<<16 }

// Int8Pays tells whether ConvForwardInt8 is faster than ConvForwardPacked on this CPU.
func Int8Pays() bool { return int8Pays() }

// PackInt8 arranges the filters w [R, S, C, K] of a convolution for which Int8 holds. signed tells whether its inputs may be below 0.
func PackInt8(g Conv, w []float32, signed bool) *PackedInt8 {
	g.check("PackInt8")
	checkLen("PackInt8", "w", len(w), g.R*g.S*g.C*g.K)
	if !g.Int8() {
		panic(fmt.Sprintf("kernel: PackInt8: unsuitable geometry %+v", g))
	}
	p := &PackedInt8{geometry: g, signed: signed, scales: make([]float32, panelsOf(g.K)*tileCols)}
	whole := make([]float32, g.R*g.S*g.C*g.K)
	for k := range g.K {
		var largest float32
		for i := k; i < len(whole); i += g.K {
			largest = max(largest, w[i], -w[i])
		}
		factor, scale := levels(math.Float32bits(largest), 127)
		p.scales[k] = scale
		for i := k; i < len(whole); i += g.K {
			whole[i] = nearest(w[i], factor)
		}
	}
	p.packed = packInt8(g, whole, signed)
	return p
}

// PackedInt8Len is how many values of 4 bytes PackInt8 keeps.
func PackedInt8Len(g Conv) int { return packedInt8Len(g) + panelsOf(g.K)*tileCols }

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

// nearest rounds a product below 2^22 to a whole number, halves to the even one.
func nearest(v, factor float32) float32 {
	const shift = 3 << 22 // from here on float32 has whole numbers only
	return float32(float32(v*factor)+shift) - shift
}

func (w *PackedInt8) levels() float32 {
	if w.signed {
		return 127
	}
	return 255
}

// ConvForwardInt8 is about ConvForwardPacked with filters that PackInt8 arranged: the values of an image are rounded to 255 levels, or to 127
// on each side of 0 if there are values below 0.
func ConvForwardInt8(g Conv, x []float32, w *PackedInt8, e Epilogue, y []float32, ws *Workspace) {
	const function = "ConvForwardInt8"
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

// wholeNumbers are a PackedInt8's filters for kernels that know float32 only, which adds up whole numbers exactly as long as they are below 2^24.
type wholeNumbers struct{ filters []float32 }

// exactDepth is how many products may be added up: 512 * 255 * 127 < 2^24.
const exactDepth = 512

func (p *wholeNumbers) convolve(g Conv, x []float32, w *PackedInt8, e follow, y []float32, ws *Workspace) {
	image := len(x) / g.N
	whole, scales := grow(&ws.whole, len(x)), grow(&ws.scales, g.N)
	for n := range g.N {
		x, whole := x[n*image:][:image], whole[n*image:][:image]
		factor, scale := levels(largestBitsGeneric(x), w.levels())
		scales[n] = scale
		for i, v := range x {
			whole[i] = nearest(v, factor)
		}
	}
	sums, products := grow(&ws.sums, len(y)), grow(&ws.exact, len(y))
	clear(sums)
	l := g.tapped(ws)
	taps, depth := l.taps, min(l.depth, exactDepth)
	for first := 0; first < len(taps); first += exactDepth / depth {
		l.taps = taps[first:min(first+exactDepth/depth, len(taps))]
		for c := 0; c < g.C; c += depth {
			l.depth = min(depth, g.C-c)
			l.multiply(whole[c:], right{values: p.filters[c*g.K:], ld: g.K}, g.K, follow{}, products, ws)
			for i, v := range products {
				sums[i] += int32(v)
			}
		}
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

// largestBitsGeneric returns the largest bits of x without their signs: those of the largest magnitude, and more where one is no number.
func largestBitsGeneric(x []float32) (largest uint32) {
	for _, v := range x {
		largest = max(largest, math.Float32bits(v)&^(1<<31))
	}
	return largest
}
