package transformer_test

import (
	"math"
	"slices"

	"pupil/internal/kernel/transformer"
)

// The formulas in float64, one token at a time.

func normed(n transformer.Norm, x []float32) []float64 {
	var mean, variance float64
	for _, v := range x {
		mean += float64(v) / float64(len(x))
	}
	for _, v := range x {
		variance += math.Pow(float64(v)-mean, 2) / float64(len(x))
	}
	var y []float64
	for i, v := range x {
		y = append(y, (float64(v)-mean)/math.Sqrt(variance+float64(n.Epsilon))*float64(n.Scale[i])+float64(n.Shift[i]))
	}
	return y
}

func mapped(l transformer.Linear, x []float64) []float64 {
	y := make([]float64, l.Out)
	for i := range y {
		if l.Bias != nil {
			y[i] = float64(l.Bias[i])
		}
		for j, w := range l.Weight[i*l.In:][:l.In] {
			y[i] += float64(w) * x[j]
		}
	}
	return y
}

func summed(x, gain []float32, branch []float64) []float64 {
	for i := range branch {
		if gain != nil {
			branch[i] *= float64(gain[i])
		}
		branch[i] += float64(x[i])
	}
	return branch
}

func activated(act transformer.Activation, x float64) float64 {
	switch act {
	case transformer.GELU:
		return x / 2 * math.Erfc(-x/math.Sqrt2)
	case transformer.GELUTanh:
		return x / 2 * (1 + math.Tanh(math.Sqrt(2/math.Pi)*(x+0.044715*x*x*x)))
	case transformer.QuickGELU:
		return x / (1 + math.Exp(-1.702*x))
	}
	return x / (1 + math.Exp(-x))
}

func referenceMLP(m transformer.MLP, x []float32) (y []float64) {
	for x := range slices.Chunk(x, m.Up.In) {
		input := normed(m.Norm, x)
		hidden := mapped(m.Up, input)
		if m.Gate.Weight == nil {
			for i, v := range hidden {
				hidden[i] = activated(m.Act, v)
			}
		} else {
			for i, v := range mapped(m.Gate, input) {
				hidden[i] *= activated(m.Act, v)
			}
		}
		y = append(y, summed(x, m.Gain, mapped(m.Down, hidden))...)
	}
	return y
}

func rotated(a transformer.Attention, v []float64, token, tokens int) []float64 {
	head := len(v) / a.Heads
	position := token - tokens + len(a.Cos)/head
	if position < 0 {
		return v
	}
	var y []float64
	for v := range slices.Chunk(v, head) {
		for i := range v {
			other := v[(i+head/2)%head]
			if i < head/2 {
				other = -other
			}
			y = append(y, v[i]*float64(a.Cos[position*head+i])+other*float64(a.Sin[position*head+i]))
		}
	}
	return y
}

func referenceAttention(a transformer.Attention, tokens int, x []float32) (y []float64) {
	width, head := a.Query.In, a.Query.Out/a.Heads
	for x := range slices.Chunk(x, tokens*width) {
		var q, k, v [][]float64
		for t := range tokens {
			input := normed(a.Norm, x[t*width:][:width])
			q = append(q, rotated(a, mapped(a.Query, input), t, tokens))
			k = append(k, rotated(a, mapped(a.Key, input), t, tokens))
			v = append(v, mapped(a.Value, input))
		}
		for t := range tokens {
			seen, result := tokens, make([]float64, a.Query.Out)
			if a.Causal {
				seen = t + 1
			}
			for h := 0; h < len(result); h += head {
				for key, p := range weights(q[t], k[:seen], h, head) {
					for c := h; c < h+head; c++ {
						result[c] += p * v[key][c]
					}
				}
			}
			y = append(y, summed(x[t*width:], a.Gain, mapped(a.Out, result))...)
		}
	}
	return y
}

// weights is the softmax of a query's scores in the head that starts at a channel.
func weights(query []float64, keys [][]float64, first, head int) []float64 {
	p := make([]float64, len(keys))
	for i, key := range keys {
		for c := first; c < first+head; c++ {
			p[i] += query[c] * key[c] / math.Sqrt(float64(head))
		}
	}
	top, sum := slices.Max(p), 0.0
	for i := range p {
		p[i] = math.Exp(p[i] - top)
		sum += p[i]
	}
	for i := range p {
		p[i] /= sum
	}
	return p
}
