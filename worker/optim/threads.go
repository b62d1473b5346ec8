package optim

import (
	"math"

	"pupil/internal/kernel"
)

// Threads calls f for ranges that together are 0..n, possibly from several goroutines, and returns when all calls have. Each of the n takes about
// as long as `each` multiplications. Its methods divide the parts of an update in that way, and give the same bits for any ranges.
type Threads func(n, each int, f func(from, to int))

// elementWork is about how many multiplications take as long as a pass over one element, which is limited by memory.
const elementWork = 16

// Norm divides the function Norm.
func (t Threads) Norm(x []float32) float64 {
	sums := make([]float64, (len(x)+block-1)/block)
	t(len(sums), block*elementWork, func(from, to int) {
		for b := from; b < to; b++ {
			sums[b] = kernel.SumSquares(x[b*block : min((b+1)*block, len(x))])
		}
	})
	total := 0.0
	for _, s := range sums {
		total += s
	}
	return math.Sqrt(total)
}

// ClipNorm divides the function ClipNorm.
func (t Threads) ClipNorm(gradients []float32, bound float64) (norm float64) {
	norm = t.Norm(gradients)
	if bound > 0 {
		t(len(gradients), elementWork, func(from, to int) { clip(gradients[from:to], norm, bound) })
	}
	return norm
}

// Step divides o.Step for AdamW and SGD. LARS and Muon work on whole tensors.
func (t Threads) Step(o Optimizer, params, gradients []float32, step int, rate float64) {
	switch o := o.(type) {
	case *adamw:
		t(len(params), elementWork, func(from, to int) { o.stepRange(params, gradients, step, rate, from, to) })
	case *sgd:
		t(len(params), elementWork, func(from, to int) { o.stepRange(params, gradients, rate, from, to) })
	default:
		o.Step(params, gradients, step, rate)
	}
}

// Average divides a.Update.
func (t Threads) Average(a *Average, params, statistics []float32, step int) {
	if a == nil {
		return
	}
	share := 1 - a.config.decay(step)
	t(len(a.params), elementWork, func(from, to int) { approach(a.params[from:to], params[from:], share) })
	approach(a.statistics, statistics, share)
}

// within is the part of a group that is in a range, which may be empty.
func (g Group) within(from, to int) Group {
	first := min(max(g.Offset, from), to)
	g.Offset, g.Len = first, max(min(g.Offset+g.Len, to)-first, 0)
	return g
}
