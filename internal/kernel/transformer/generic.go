package transformer

import (
	"math"

	"pupil/internal/kernel"
)

// multiplyGeneric computes c = a b + bias, or with add, c += a b. The channels of c are rows of a, and those of b its columns.
func multiplyGeneric(c strips, a matrix, b strips, add bool, s *scratch) {
	for i := range c.count {
		y := c.strip(i)
		if !add && a.bias != nil {
			for at := range y {
				y[at] = a.bias[at/lanes]
			}
		}
		kernel.Gemm(false, false, c.channels, lanes, b.channels, a.values, a.stride, b.strip(i), lanes, add || a.bias != nil, y, lanes, &s.products)
	}
}

// toStripGeneric transposes the tokens from..to of x, which are stride values apart, into a strip, from a channel on.
func toStripGeneric(strip, x []float32, stride, from, to, channel int) {
	for t := from; t < to; t++ {
		for c := channel; c < len(strip)/lanes; c++ {
			strip[c*lanes+t] = x[t*stride+c]
		}
	}
}

// fromStripGeneric transposes a strip into y [16, stride], from a channel on.
func fromStripGeneric(y, strip []float32, stride, channel int) {
	for c := channel; c < stride; c++ {
		for t, v := range strip[c*lanes:][:lanes] {
			y[t*stride+c] = v
		}
	}
}

// addStripGeneric computes y = x + gain * strip for the first tokens of a strip, from a channel on. x and y are [tokens, len(gain)].
func addStripGeneric(y, x, gain, strip []float32, tokens, channel int) {
	for t := range tokens {
		for c := channel; c < len(gain); c++ {
			y[t*len(gain)+c] = x[t*len(gain)+c] + float32(gain[c]*strip[c*lanes+t])
		}
	}
}

// normalizeGeneric applies a LayerNorm to a strip.
func normalizeGeneric(x, scale, shift []float32, epsilon float32) {
	var mean, inverse line
	n := float32(len(scale))
	for i, v := range x {
		mean[i%lanes] += v
	}
	for i := range mean {
		mean[i] /= n
	}
	for i := range x {
		x[i] -= mean[i%lanes]
		inverse[i%lanes] += float32(x[i] * x[i])
	}
	for i, squares := range inverse {
		inverse[i] = float32(1 / math.Sqrt(float64(squares/n+epsilon)))
	}
	for i, v := range x {
		x[i] = float32(v*inverse[i%lanes]*scale[i/lanes]) + shift[i/lanes]
	}
}

// softmaxGeneric replaces each score of a strip by 2^(scale (score - the token's top score)), and gives the inverse of each token's sum of these.
func softmaxGeneric(x, inverse []float32, scale float32) {
	top, sums := line(x), line{}
	for i, v := range x {
		top[i%lanes] = max(top[i%lanes], v)
	}
	for i, v := range x {
		x[i] = exp2((v - top[i%lanes]) * scale)
		sums[i%lanes] += x[i]
	}
	for i, sum := range sums {
		inverse[i] = 1 / sum
	}
}

// exp2 is 2^t to 2e-7 of itself. t is clamped to -64..64, which keeps slow subnormal numbers out of products.
func exp2(t float32) float32 {
	const rounder = 3<<22 + 127 // a sum with it has the biased exponent in its last bits
	t = min(max(t, -64), 64)
	rounded := t + rounder
	f := t - (rounded - rounder)
	p := float32(f*0.00132647423) + 0.00967151798
	p = float32(f*p) + 0.0555073376
	p = float32(f*p) + 0.24022242
	p = float32(f*p) + 0.693146978
	p = float32(f*p) + 1
	return float32(p * math.Float32frombits(math.Float32bits(rounded)<<23))
}

// exponents are the polynomials p, lowest power first, with which each activation is x / (1 + 2^(x p(x^2))). GELU's is a minimax fit, off by less than
// 1e-7 in the result.
var exponents = [...][]float32{
	GELU:      {-2.3022072, -0.104838601, 9.56081146e-05, 0.000159384529, -1.14517016e-05, 3.84995635e-07, -5.20869363e-09},
	GELUTanh:  {-2 * math.Sqrt2 / math.SqrtPi * math.Log2E, -0.044715 * 2 * math.Sqrt2 / math.SqrtPi * math.Log2E},
	QuickGELU: {-1.702 * math.Log2E, 0},
	SiLU:      {-math.Log2E, 0},
}

func activateGeneric(x []float32, act Activation) {
	terms := exponents[act]
	for i, v := range x {
		square, p := v*v, terms[len(terms)-1]
		for k := len(terms) - 2; k >= 0; k-- {
			p = float32(p*square) + terms[k]
		}
		x[i] = v / (1 + exp2(v*p))
	}
}

// multiplyLinesGeneric multiplies the lines of x by those of by, which are step values apart.
func multiplyLinesGeneric(x, by []float32, step int) {
	for i := range x {
		x[i] *= by[i/lanes*step+i%lanes]
	}
}

// spreadLinesGeneric copies the lines of x into y, stride values apart.
func spreadLinesGeneric(y, x []float32, stride int) {
	for i := range len(x) / lanes {
		copy(y[i*stride:][:lanes], x[i*lanes:])
	}
}
