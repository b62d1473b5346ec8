package transformer

import (
	"math"
	"slices"
	"unsafe"
)

// A quantized product y = W x is computed as (W S⁻¹ H / 64) (H S x), with both factors rounded to int8.
//
//   - The diagonal S balances each input channel against its column of weights (Xiao et al., "SmoothQuant", 2023). It is derived from the weights alone.
//   - H mixes each 64 channels by Hadamard's matrix, which spreads outliers (Ashkboos et al., "QuaRot", 2024).
//   - Each block of 32 channels has its own scale, in each token and in each row of weights.
//
// Without VNNI, products are fastest when they are summed in 16 bits. A block has two such sums of 16 products each. The scales bound the norms of
// these 16 inputs and 16 weights, so by the Cauchy-Schwarz inequality no sum overflows, and all CPUs compute the same integers.
//
// With CoarseInt8, all blocks of a token share one scale, as do those of a row. VNNI then adds up a whole row in int32. An outlier would make
// that scale coarser for all blocks, so H mixes 128 channels.
const (
	mixed         = 64 // channels that H mixes
	blockChannels = 32

	// A block of a strip has 8 lines with four int8 for each token, then where its sums start as two int16 and as an int32, then the scales.
	// That start cancels the offset of the weights.
	blockSteps, startLine, scaleLine, blockLines = 8, 9, 10, 11

	// Two lines follow the blocks. The first has a further scale for each token. The second has the sum of the blocks' starts, if these have a scale of 1.
	tailLines = 2

	// mostCoarse is the number of channels beyond which float32 might not hold their sum exactly.
	mostCoarse = 1 << 24 / (1 << 15) * blockChannels / 2

	// A block of a row of weights has 8 words with four uint8, offset by 128, then a whole factor of the row's scale as two int16 and as a float32.
	// The words of four rows alternate.
	blockWords, integerRows = 10, 4
)

// padded rounds channels up to what H mixes.
func padded(channels int) int { return (channels + mixed - 1) / mixed * mixed }

// A quantizer rounds H (x * factors + offsets), for each token x. The nil quantizer leaves x in float32.
type quantizer struct {
	factors, offsets []float32 // padded with zeros
	coarse           bool
}

// apply returns the blocks of m, which holds the input channels from column on. It clears the padding of m.
func (q *quantizer) apply(m strips, column int, s *scratch) strips {
	if q == nil {
		return m
	}
	blocks := newBlocks(&s.blocks, m.count, m.channels)
	q.roundInputs(blocks, m, column, s)
	return blocks
}

// newBlocks is newStrips for quantized channels.
func newBlocks(memory *[]float32, count, channels int) strips {
	return newStrips(memory, count, padded(channels)/blockChannels*blockLines+tailLines)
}

// roundInputs fills the blocks of some strips.
func (q *quantizer) roundInputs(blocks, m strips, column int, s *scratch) {
	for i := range m.count {
		y := blocks.strip(i)
		q.round(y, m.some(i, 1), column, measureInputs, s)
		body, scales, starts := y[:len(y)-tailLines*lanes], (*line)(y[len(y)-tailLines*lanes:]), (*[lanes]int32)(unsafe.Pointer(&y[len(y)-lanes]))
		if *scales, *starts = lineOf(1), [lanes]int32{}; q.coarse {
			*scales = line(y[scaleLine*lanes:])
		}
		for block := range slices.Chunk(body, blockLines*lanes) {
			if arrange(block); q.coarse {
				*(*line)(block[scaleLine*lanes:]) = lineOf(1)
				for lane, start := range block[startLine*lanes:][:lanes] {
					starts[lane] += int32(math.Float32bits(start))
				}
			}
		}
	}
}

func lineOf(v float32) line { return line{v, v, v, v, v, v, v, v, v, v, v, v, v, v, v, v} }

// round mixes one strip, and rounds it to blocks.
func (q *quantizer) round(y []float32, m strips, column int, measure func(squares, x []float32), s *scratch) {
	const floor = 1e-30 // It is for zeros, and for squares that have lost precision.
	channels := padded(m.channels)
	x, mixing, sharing := m.values[:channels*lanes], mixed, blockChannels
	if clear(x[m.channels*lanes:]); q.coarse {
		mixing, sharing = channels, channels
	}
	mix, squares := grow(&s.mix, mixing*lanes), s.squares[:]
	for first := 0; first < channels; first += mixing {
		for c := first; c < first+mixing; c += mixed {
			hadamard(mix[(c-first)*lanes:], x[c*lanes:], q.factors[column+c:][:mixed], q.offsets[column+c:][:mixed])
			if at := (c - first) * lanes; (c-first)/mixed%2 == 1 {
				mixGroups(mix[at-mixed*lanes:], mix[at:])
			}
		}
		for shared := range slices.Chunk(mix, sharing*lanes) {
			s.squares = lineOf(floor)
			for half := range slices.Chunk(shared, blockChannels*lanes) {
				measure(squares, half)
			}
			for half := range slices.Chunk(shared, blockChannels*lanes) {
				roundBlock(y[:blockLines*lanes], half, squares)
				y = y[blockLines*lanes:]
			}
		}
	}
}

// integers is a quantized matrix. Its rows are padded to whole strips.
type integers struct {
	words        []uint32 // [rows / 4, blocks, blockWords, 4]
	scales, bias []float32
	coarse       bool
}

// quantize rounds the columns from..to of a layer, multiplied by the factors of q.
func (q *quantizer) quantize(l *Linear, bias []float32, from, to int, s *scratch) integers {
	rows, blocks := stripsFor(l.Out)*lanes, padded(to-from)/blockChannels
	w := integers{make([]uint32, rows*blocks*blockWords), make([]float32, rows), make([]float32, rows), q.coarse}
	copy(w.bias, bias)
	q.fill(&w, l, from, to, s)
	return w
}

// fill gives a matrix the words and scales of those columns.
func (q *quantizer) fill(w *integers, l *Linear, from, to int, s *scratch) {
	blocks := padded(to-from) / blockChannels
	for first := 0; first < l.Out; first += lanes {
		m, rounded, n := newStrips(&s.input, 1, to-from), newBlocks(&s.blocks, 1, to-from), min(lanes, l.Out-first)
		toStrip(m.strip(0), l.Weight[first*l.In+from:], l.In, n)
		q.round(rounded.values, m, from, measureWeights, s)
		for lane := range n {
			w.setRow(first+lane, blocks, rounded.values[lane:])
		}
	}
}

// setRow takes a row from the first lane of its blocks.
func (w *integers) setRow(row, blocks int, rounded []float32) {
	var top float32
	for b := range blocks {
		top = max(top, rounded[(b*blockLines+scaleLine)*lanes])
	}
	levels := float32(math.MaxInt16)
	if w.coarse {
		levels = 1
	}
	w.scales[row] = top / levels
	words, r, l := w.words[row/integerRows*blocks*blockWords*integerRows:], row%integerRows, weightLayout()
	for b := range blocks {
		block, words := rounded[b*blockLines*lanes:], words[b*blockWords*integerRows:]
		for k := range blockSteps {
			l.put(words, r, k, math.Float32bits(block[k*lanes]))
		}
		factor := uint32(float32(block[scaleLine*lanes]/top*levels) + 0.5)
		words[blockSteps*integerRows+r], words[(blockSteps+1)*integerRows+r] = factor<<16|factor, math.Float32bits(float32(factor))
	}
}

// layout is how ARM's instructions want a block of weights to differ.
type layout struct {
	signed bool // without the offset
	paired bool // the rows alternate after two words
}

// put stores four int8 as a step of one of a block's rows.
func (l layout) put(block []uint32, row, step int, word uint32) {
	at := step*integerRows + row
	if l.paired {
		at = 2*(step/2*integerRows+row) + step%2
	}
	if !l.signed {
		word ^= 0x80808080
	}
	block[at] = word
}
