//go:build !noasm

package transformer

import (
	"golang.org/x/sys/cpu"

	"pupil/internal/kernel"
)

// dotWidth is how many channels an instruction may add up: 4 allows VNNI where the CPU has it. Tests lower it.
var dotWidth = 4

// QuantizingPays reports whether quantized layers are faster here.
func QuantizingPays() bool { return quantizes() }

func weightLayout() layout { return layout{} }

// arrange orders a block of inputs as the products read it.
func arrange([]float32) {}

var (
	narrowPairs = integerTiles{multiplyInt8x1SIMD}
	narrowFours = integerTiles{multiplyInt8x1VNNISIMD}
	widePairs   = integerTiles{multiplyInt8x1AVX512, multiplyInt8x2AVX512, multiplyInt8x3AVX512}
	wideFours   = integerTiles{multiplyInt8x1VNNIAVX512, multiplyInt8x2VNNIAVX512, multiplyInt8x3VNNIAVX512}

	narrowCoarse = integerTiles{multiplyCoarse1VNNISIMD}
	wideCoarse   = integerTiles{multiplyCoarse1VNNIAVX512, multiplyCoarse2VNNIAVX512, multiplyCoarse3VNNIAVX512}
)

// coarseTiles returns nil where CoarseInt8 has no products of its own.
func coarseTiles() integerTiles {
	switch wide, vnni := kernel.Name() == avx512, dotWidth == 4; {
	case wide && vnni && cpu.X86.HasAVX512VNNI:
		return wideCoarse
	case !wide && vnni && cpu.X86.HasAVXVNNI:
		return narrowCoarse
	}
	return nil
}

func bestIntegerTiles() integerTiles {
	switch wide, vnni := kernel.Name() == avx512, dotWidth == 4; {
	case wide && vnni && cpu.X86.HasAVX512VNNI:
		return wideFours
	case wide:
		return widePairs
	case vnni && cpu.X86.HasAVXVNNI:
		return narrowFours
	}
	return narrowPairs
}
