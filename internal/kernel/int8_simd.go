//go:build (amd64 || arm64) && !noasm

package kernel

import (
	"math"
	"unsafe"

	"golang.org/x/sys/cpu"
)

// dotProducts are the instructions that multiply integers.
type dotProducts int

const (
	noDotProducts dotProducts = iota // plain Go: integerFilters
	pairsSIMD                        // of numbers of 16 bits; what AVX2 has for 8 bits saturates
	pairsAVX512
	pairsVNNI512
	foursSIMD // of numbers of 8 bits
	foursAVX512
)

func bestDotProducts(f Format) dotProducts {
	switch {
	case chosen == generic:
		return noDotProducts
	case chosen == avx512 && cpu.X86.HasAVX512VNNI && f == Int16:
		return pairsVNNI512
	case chosen == avx512 && cpu.X86.HasAVX512VNNI:
		return foursAVX512
	case (cpu.X86.HasAVXVNNI || cpu.ARM64.HasASIMDDP) && f != Int16:
		return foursSIMD
	case chosen == avx512:
		return pairsAVX512
	}
	return pairsSIMD
}

// int8Pays leaves out AVX-512 without VNNI, which needs two instructions for twice as many products as one makes of float32, and NEON, which
// needs four for the layers in int16.
func int8Pays() bool { return chosen == avx2 && !arm || bestDotProducts(Int8) == foursAVX512 }

// pairs reports whether numbers have 16 bits, and wide whether registers have 512.
func (d dotProducts) pairs() bool { return d == pairsSIMD || d == pairsAVX512 || d == pairsVNNI512 }

func (d dotProducts) wide() bool { return d == pairsAVX512 || d == pairsVNNI512 || d == foursAVX512 }

// numbers is how many are in the place of a float32.
func (d dotProducts) numbers() int {
	if d.pairs() {
		return 2
	}
	return 4
}

// packedInt8 are filters for dotProducts.
type packedInt8 struct {
	integerFilters
	dot      dotProducts
	winograd bool      // panels are those of packWinogradInt16
	panels   []float32 // [K/16][R*S*C/numbers][16]
	offset   uint8     // of inputs: VNNI takes them without a sign, and SDOT with one
	start    []int32   // [K], filled up to whole tiles: takes away what the offset adds
}

func packInt8(g Conv, whole []float32, f Format, signed bool) packedInt8 {
	dot := bestDotProducts(f)
	if dot == noDotProducts {
		return packedInt8{integerFilters: integerFilters{whole}}
	}
	p := packedInt8{dot: dot, start: make([]int32, panelsOf(g.K)*tileCols)}
	if dot.winograd(g) && winogradExact(g, whole) {
		p.winograd, p.panels = true, packWinogradInt16(g, whole)
		return p
	}
	var offset int32
	switch {
	case dot.pairs():
	case signed && !arm:
		offset = 128
	case !signed && arm:
		offset = -128
	}
	p.offset = uint8(offset)
	depth := g.R * g.S * g.C
	p.panels = make([]float32, PackedLen(depth/dot.numbers(), g.K))
	for i := range depth {
		for k, w := range whole[i*g.K:][:g.K] {
			dot.set(p.panels, depth, i, k, int16(w))
			p.start[k] -= offset * int32(w)
		}
	}
	return p
}

// set writes row i, column k of a packed matrix of depth rows.
func (d dotProducts) set(panels []float32, depth, i, k int, w int16) {
	if d.pairs() {
		numbersIn[int16](panels)[2*((k/tileCols*depth+i)/2*tileCols+k%tileCols)+i%2] = w
	} else {
		numbersIn[uint8](panels)[4*((k/tileCols*depth+i)/4*tileCols+k%tileCols)+i%4] = uint8(w)
	}
}

func packedInt8Len(g Conv, f Format) int {
	dot, taps := bestDotProducts(f), g.R*g.S
	if dot == noDotProducts {
		return taps * g.C * g.K
	}
	if dot.winograd(g) {
		taps = winogradTile * winogradTile
	}
	return PackedLen(taps*g.C/dot.numbers(), g.K) + panelsOf(g.K)*tileCols
}

// numbersIn is the memory of v.
func numbersIn[T uint8 | int16](v []float32) []T {
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(v))), 4/int(unsafe.Sizeof(T(0)))*len(v))
}

// int8Tasks are kept in a Workspace, so that none is allocated.
type int8Tasks struct {
	round    roundInt8
	product  productInt8
	winograd winogradInt16
}

func (p *packedInt8) convolve(g Conv, x []float32, w *Quantized, e follow, y []float32, ws *Workspace) {
	if p.dot == noDotProducts {
		p.integerFilters.convolve(g, x, w, e, y, ws)
		return
	}
	t, whole, scales := &ws.int8, grow(&ws.whole, len(x)/p.dot.numbers()), grow(&ws.scales, g.N)
	t.round = roundInt8{filters: w, x: x, whole: whole, scales: scales}
	t.round.run(ws)
	if e.shift == nil {
		e.shift = ws.zero(len(w.scales))
	}
	g.C /= p.dot.numbers()
	if p.winograd {
		tiles := g.winograd()
		t.winograd, tiles.kernels = winogradInt16{w, scales}, &t.winograd
		tiles.run(whole, p.panels, e, y, ws)
	} else {
		t.product = productInt8{
			lattice: g.tapped(ws), e: e, x: whole, y: y, columns: g.K,
			filters: w, scales: scales, pixels: len(y) / g.K / g.N,
		}
		ws.multiplyInt8(&t.product)
	}
	*t = int8Tasks{}
}

// productInt8 is a product of integers, whose left matrix has several of them in each value.
type productInt8 struct {
	product
	filters *Quantized
	scales  []float32 // of each image
	pixels  int       // of an image
}

// multiplyInt8 is multiply.
func (ws *Workspace) multiplyInt8(p *productInt8) {
	depth := len(p.taps) * p.depth
	const pair = 2 * tileRows
	rows, wide := max(p.blockRows()/pair, 1)*pair, p.wide()
	p.cut(rows, pair, ws)
	for p.first = 0; p.first < p.columns; p.first += wide {
		p.n = min(wide, p.columns-p.first)
		p.panels = p.filters.packed.panels[p.first*depth:]
		ws.calls++
		p.call = ws.calls
		ws.do(p, p.parts(), p.images*p.rows*p.cols*depth*p.n)
	}
}

func (p *productInt8) part(i int, ws *Workspace) {
	image, b := p.block(i)
	pairs := (b.count + 2*tileRows - 1) / (2 * tileRows)
	if key := (tabled{p.call, b}); ws.tabled != key {
		p.table(b, ws)
		ws.tabled = key
	}
	factors, first := grow(&ws.factors, pairs*2*tileRows), image*p.rows*p.cols+b.from
	clear(factors[b.count:])
	for m := 0; m < b.count; { // of an image after the other
		n := (first + m) / p.pixels
		for end := min((n+1)*p.pixels-first, b.count); m < end; m++ {
			factors[m] = p.scales[n]
		}
	}
	packed, zero, waste := &p.filters.packed, grow(&ws.middles, p.depth), ws.waste()
	for i := range zero {
		zero[i] = math.Float32frombits(0x01010101 * uint32(packed.offset))
	}
	multiply, tiles, step := multiplyInt16SIMD, (b.count+tileRows-1)/tileRows, tileCols
	switch packed.dot {
	case pairsAVX512:
		multiply, tiles, step = multiplyInt16AVX512, pairs, maxPanels*tileCols
	case pairsVNNI512:
		multiply, tiles, step = multiplyInt16VNNIAVX512, pairs, maxPanels*tileCols
	case foursSIMD:
		multiply = multiplyInt8SIMD
	case foursAVX512:
		multiply, tiles, step = multiplyInt8AVX512, pairs, maxPanels*tileCols
	}
	depth, at := len(p.taps)*p.depth, p.out+image*p.outImage+p.first
	for j, to := p.slice(i); j < to; j += step {
		k, ahead := p.first+j, nextPanels(p.panels, depth, j+step, min(j+2*step, to))
		multiply(tiles, len(p.taps), p.depth, p.x[image*p.inImage:], zero, ws.offsets, p.panels[j*depth:], packed.start[k:],
			factors, p.filters.scales[k:], p.e.shift[k:], from(p.e.old, at+j), p.y[at+j:], waste, ws.outputs, min(step, to-j), uint8(p.e.act), ahead)
	}
}
