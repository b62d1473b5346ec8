//go:build !noasm

package transformer

import "golang.org/x/sys/cpu"

// dotWidth is how many channels an instruction adds up: 8 with I8MM, 4 with SDOT, or else 2. Tests lower it.
var dotWidth = widestDot()

// I8MM has twice SDOT's throughput on Graviton 3, but at best the same on Apple's M2 and M4 and the Snapdragon X (github.com/pigirons/cpufp).
// These lack SVE, which tells them apart.
func widestDot() int {
	switch {
	case cpu.ARM64.HasI8MM && cpu.ARM64.HasSVE:
		return 8
	case cpu.ARM64.HasASIMDDP:
		return 4
	}
	return 2
}

// QuantizingPays reports whether quantized layers are faster here.
func QuantizingPays() bool { return quantizes() && dotWidth > 2 }

func weightLayout() layout { return layout{signed: dotWidth > 2, paired: dotWidth == 8} }

// arrange orders a block of inputs as the products read it.
func arrange(block []float32) {
	if dotWidth == 8 {
		pairStepsSIMD(block)
	}
}

var tilesByWidth = [...]integerTiles{2: {multiplyInt8x1SIMD}, 4: {multiplyInt8x1VNNISIMD}, 8: {multiplyInt8x1I8MMSIMD}}

func bestIntegerTiles() integerTiles { return tilesByWidth[dotWidth] }

var coarseByWidth = [len(tilesByWidth)]integerTiles{4: {multiplyCoarse1VNNISIMD}}

// coarseTiles returns nil where CoarseInt8 has no products of its own.
func coarseTiles() integerTiles { return coarseByWidth[dotWidth] }

// pairStepsSIMD interleaves each two steps of a block, so that eight channels of a token are adjacent.
//
//go:noescape
func pairStepsSIMD(block []float32)

// multiplyInt8x1I8MMSIMD is multiplyInt8x1VNNISIMD for paired steps.
//
//go:noescape
func multiplyInt8x1I8MMSIMD(rows, blocks int, a *uint32, scales, b *float32, bStride int, c *float32, cStride int, bias *float32, add bool, ahead *uint32)
