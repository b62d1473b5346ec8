package integer

import (
	"math"
	"math/bits"
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/graph"
)

// lookup is the step that applies a function to each integer, by a table.
func lookup(g *graph.Graph, o graph.Op, f func(x int32) int32) step {
	var table [256]float32
	least, l := math.MinInt8-g.Roundings[o.In[0]].Zero, limitsOf(g, o)
	for i := range table {
		table[i] = l.clamp(f(int32(least + i)))
	}
	return func(in [][]float32, y []float32, _ *kernel.Workspace) {
		for i, v := range in[0] {
			y[i] = table[int(v)-least]
		}
	}
}

// sixth multiplies by the constant that the file has: 127 steps of 1/6/127.
func sixth(g *graph.Graph, o graph.Op) step {
	m := newMultiplier(scale(g, o.In[0]) * float64(float32(1.0/6/math.MaxInt8)) / scale(g, o.Out))
	return lookup(g, o, func(x int32) int32 { return m.times(x * math.MaxInt8) })
}

// hardSwish computes in 16 bits. Its gate is x/3, which saturates at -1 and 1, and is then moved to between 0 and 1.
func hardSwish(g *graph.Graph, o graph.Op) step {
	const more = 7
	fine := g.Roundings[o.In[0]].Scale / (1 << more)
	out, third := newMultiplier(float64(fine/g.Roundings[o.Out].Scale)), newMultiplier(float64(fine/(3.0/(1<<15))))
	return lookup(g, o, func(x int32) (gate int32) {
		if x <<= more; third.exponent > 0 {
			gate = shiftLeft(third.times16(shiftLeft(x, third.exponent-1, 16)), 1, 16)
		} else {
			gate = shiftRight(third.times16(x), -third.exponent)
		}
		gate = (gate + 1<<15) >> 1
		return shiftRight(gate*out.times16(x)/(1<<15), -out.exponent)
	})
}

func sigmoid(g *graph.Graph, o graph.Op) step {
	const n = 4 // the input becomes a Q4
	m := newMultiplier(scale(g, o.In[0]) * (1 << (31 - n)))
	return lookup(g, o, func(x int32) int32 {
		switch {
		case x <= -m.radius(n):
			return 0
		case x >= m.radius(n):
			return math.MaxUint8
		case x < 0:
			return shiftRight(math.MaxInt32-reciprocal(exp(m.times(x), n)), 31-8)
		}
		return shiftRight(reciprocal(exp(-m.times(x), n)), 31-8)
	})
}

// softmax takes one pixel.
func softmax(g *graph.Graph, o graph.Op) step {
	const n, sumBits = 5, 12 // the differences from the greatest logit become Q5, and their exponentials are added as Q12
	m, l := newMultiplier(min(scale(g, o.In[0])*(1<<(31-n)), math.MaxInt32)), limitsOf(g, o)
	var exps [256]int32
	for below := range min(m.radius(n), math.MaxUint8) + 1 {
		exps[below] = exp(m.times(-below), n)
	}
	return func(in [][]float32, y []float32, _ *kernel.Workspace) {
		greatest, sum := slices.Max(in[0]), uint32(0)
		for _, v := range in[0] {
			sum += uint32(shiftRight(exps[int(greatest-v)], sumBits))
		}
		zeros := bits.LeadingZeros32(sum)
		inverse := reciprocal(int32(sum<<zeros - 1<<31))
		for k, v := range in[0] {
			y[k] = l.clamp(shiftRight(multiply(inverse, exps[int(greatest-v)]), sumBits-zeros+31-8))
		}
	}
}

func prelu(g *graph.Graph, o graph.Op) step {
	slopes, l := o.Weight.Multiples(), limitsOf(g, o)
	above, below := newMultiplier(scale(g, o.In[0])/scale(g, o.Out)), newMultiplier(scale(g, o.In[0])*float64(o.Weight.Steps[0])/scale(g, o.Out))
	return func(in [][]float32, y []float32, _ *kernel.Workspace) {
		for i, v := range in[0] {
			if v >= 0 {
				y[i] = l.clamp(above.times(int32(v)))
			} else {
				y[i] = l.clamp(below.times(int32(v * slopes[i%len(slopes)])))
			}
		}
	}
}
