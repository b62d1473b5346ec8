//go:build (!amd64 && !arm64) || noasm

package transformer

func multiply(c strips, a matrix, b strips, add bool, s *scratch) { multiplyGeneric(c, a, b, add, s) }

func toStrip(strip, x []float32, stride, tokens int) { toStripGeneric(strip, x, stride, 0, tokens, 0) }

func fromStrip(y, strip []float32, stride int) { fromStripGeneric(y, strip, stride, 0) }

func addStrip(y, x, gain, strip []float32, tokens int) { addStripGeneric(y, x, gain, strip, tokens, 0) }

func normalize(x, scale, shift []float32, epsilon float32) {
	normalizeGeneric(x, scale, shift, epsilon)
}

func softmax(x, inverse []float32, scale float32, _, _, _ []float32) {
	softmaxGeneric(x, inverse, scale)
}

func activate(x []float32, act Activation) { activateGeneric(x, act) }

func multiplyLines(x, by []float32, step int) { multiplyLinesGeneric(x, by, step) }

func spreadLines(y, x []float32, stride int) { spreadLinesGeneric(y, x, stride) }

// QuantizingPays reports whether quantized layers are faster here.
func QuantizingPays() bool { return false }

func quantizes() bool { return false }

func weightLayout() layout { return layout{} }

// No layer is quantized, so none of these is called.
var (
	hadamard                      func(y, x, factors, offsets []float32)
	measureInputs, measureWeights func(squares, x []float32)
	roundBlock                    func(block, x, squares []float32)
	mixGroups                     func(x, y []float32)
	arrange                       func(block []float32)
	multiplyIntegers              func(c strips, a *integers, row int, b strips, add bool)
)
