//go:build (amd64 || arm64) && !noasm

package transformer

import "pupil/internal/kernel"

// quantizes reports whether quantized layers compute in integers. In the class "generic" they stay in float32.
func quantizes() bool { return kernel.Name() != generic }

func hadamard(y, x, factors, offsets []float32) {
	pick(nil, hadamardSIMD, hadamardAVX512)(y, x, factors, offsets)
}

func mixGroups(x, y []float32) { pick(nil, mixGroupsSIMD, mixGroupsAVX512)(x, y) }

func measureInputs(squares, x []float32) {
	pick(nil, measureInputsSIMD, measureInputsAVX512)(squares, x)
}

func measureWeights(squares, x []float32) {
	pick(nil, measureWeightsSIMD, measureWeightsAVX512)(squares, x)
}

func roundBlock(block, x, squares []float32) {
	pick(nil, roundBlockSIMD, roundBlockAVX512)(block, x, squares)
}

// integerTiles are the functions for one strip or more.
type integerTiles []func(rows, blocks int, a *uint32, scales, b *float32, bStride int, c *float32, cStride int, bias *float32, add bool, ahead *uint32)

// integerBlock is floatBlock for quantized weights. AVX2 is fastest with a multiple of 12 rows.
const integerBlock = 132

// multiplyIntegers is multiply for the rows of a quantized matrix from first on, and blocks b. It may write the padding of c. The passes over a block
// of rows fetch the next block between them.
func multiplyIntegers(c strips, a *integers, first int, b strips, add bool) {
	tiles, blocks := bestIntegerTiles(), b.channels/blockLines
	if coarse := coarseTiles(); a.coarse && coarse != nil {
		tiles = coarse
	}
	for row := 0; row < c.channels; row += integerBlock {
		rows, at := min(integerBlock, (c.channels-row+integerRows-1)&^(integerRows-1)), first+row
		words := a.words[at*blocks*blockWords:]
		ahead := rows * blocks * blockWords
		for i := 0; i < c.count; {
			n := nextTile(c.count-i, len(tiles))
			if ahead >= min(len(words), 2*rows*blocks*blockWords) {
				ahead = 0
			}
			tiles[n-1](rows, blocks, &words[0], &a.scales[at], &b.values[i*b.stride], b.stride,
				&c.values[i*c.stride+row*lanes], c.stride, &a.bias[at], add, &words[ahead])
			ahead += rows / integerRows * blocks * lanes
			i += n
		}
	}
}
