package optim

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"pupil/internal/kernel"
)

// muon is Muon (Jordan et al., "Muon: An optimizer for hidden layers in neural networks", 2024). It gives each matrix of
// weights an update whose singular values are all near 1, so that also directions in which the gradient is small are learned:
//
//	m = momentum * m + g
//	p = p * (1 - rate * decay) - rate * sqrt(longer side) * orthogonal(g + momentum * m)
//
// The root makes rate the root mean square of an update's elements. All else takes AdamW's step with a share of the rate: depthwise
// convolutions, the classifier, biases and norms.
type muon struct {
	adamw
	momentum float32
	matrices []Group      // largest first
	scratch  []orthogonal // one for each goroutine
	next     atomic.Int64 // the matrix that comes next
	others   sync.WaitGroup
}

// vectorRate is the share of the rate for what is no matrix. With the whole rate, the biases of batch norms go so far in a long training that channels
// fall silent for good: 1,212 of the last 1,280 in 20 epochs of CIFAR-10.
const vectorRate = 1.0 / 8

func newMuon(c Config, size int, groups []Group) *muon {
	matrix := func(g Group) bool { return g.Columns > 0 && g.Decay }
	m := &muon{
		adamw:    *newAdamW(c, size, slices.DeleteFunc(slices.Clone(groups), matrix)),
		momentum: float32(c.Momentum),
		matrices: slices.DeleteFunc(slices.Clone(groups), func(g Group) bool { return !matrix(g) }),
	}
	slices.SortStableFunc(m.matrices, func(a, b Group) int { return cmp.Compare(b.Len, a.Len) })
	m.scratch = make([]orthogonal, max(1, min(c.Threads, len(m.matrices))))
	return m
}

func (m *muon) Step(params, gradients []float32, step int, rate float64) {
	m.next.Store(0)
	for i := range m.scratch[1:] {
		m.others.Go(func() { m.turnAll(&m.scratch[1+i], params, gradients, rate) })
	}
	m.turnAll(&m.scratch[0], params, gradients, rate)
	m.adamw.Step(params, gradients, step, vectorRate*rate)
	m.others.Wait()
}

// turnAll makes the steps of matrices that no other goroutine has begun.
func (m *muon) turnAll(o *orthogonal, params, gradients []float32, rate float64) {
	for i := int(m.next.Add(1)) - 1; i < len(m.matrices); i = int(m.next.Add(1)) - 1 {
		g := m.matrices[i]
		m.turn(o, params[g.Offset:][:g.Len], gradients[g.Offset:][:g.Len], m.first[g.Offset:][:g.Len], g.Columns, g.rate(rate))
	}
}

// turn is a matrix's step.
func (m *muon) turn(o *orthogonal, params, gradient, velocity []float32, columns int, rate float64) {
	x := grow(&o.x, len(gradient))
	for i, g := range gradient {
		velocity[i] = float32(m.momentum*velocity[i]) + g
		x[i] = g + float32(m.momentum*velocity[i])
	}
	rows := len(x) / columns
	x = o.of(rows, columns)
	keep := float32(1 - float64(rate*m.decay))
	scale := float32(rate * math.Sqrt(float64(max(rows, columns))))
	for i, u := range x {
		params[i] = float32(keep*params[i]) - float32(scale*u)
	}
}

// orthogonal has the memory to bring a matrix's singular values near 1.
type orthogonal struct {
	x, y                       []float32 // a matrix, and the result
	gram, factor, total, other []float32 // squares of its shorter side
	ws                         kernel.Workspace
}

// of returns x with its singular values between 0.7 and 1.2, but for those that are next to 0, and its singular vectors as they are.
//
// Five steps x = (a + b x x' + c (x x')^2) x do that (Jordan et al. 2024). The factors are polynomials of the first x x', so they are multiplied
// with each other, as small squares, and only their product with x.
func (o *orthogonal) of(rows, columns int) []float32 {
	x, n := o.x, min(rows, columns)
	scale := float32(1 / (Norm(x) + 1e-30))
	for i := range x {
		x[i] *= scale
	}
	wide := rows <= columns
	gram := grow(&o.gram, n*n)
	kernel.Gemm(!wide, wide, n, n, max(rows, columns), x, columns, x, columns, false, gram, n, &o.ws)
	const steps, a, b, c = 5, 3.4445, -4.7750, 2.0315
	square := func(left, right, out []float32) {
		kernel.Gemm(false, false, n, n, n, left, n, right, n, false, out, n, &o.ws)
	}
	for step := range steps {
		factor, other := grow(&o.factor, n*n), grow(&o.other, n*n)
		square(o.gram, o.gram, factor)
		for i, g := range o.gram {
			factor[i] = float32(b*g) + float32(c*factor[i])
		}
		for i := 0; i < n*n; i += n + 1 {
			factor[i] += a
		}
		if step == 0 {
			copy(grow(&o.total, n*n), factor)
		} else {
			square(factor, o.total, other)
			o.total, o.other = other, o.total
		}
		if step < steps-1 {
			square(factor, o.gram, o.other)
			square(o.other, factor, o.gram)
		}
	}
	y := grow(&o.y, len(x))
	if wide {
		kernel.Gemm(false, false, rows, columns, n, o.total, n, x, columns, false, y, columns, &o.ws)
	} else {
		kernel.Gemm(false, false, rows, columns, n, x, columns, o.total, n, false, y, columns, &o.ws)
	}
	return y
}

// grow gives memory a length, and returns it.
func grow(memory *[]float32, n int) []float32 {
	if cap(*memory) < n {
		*memory = make([]float32, n)
	}
	*memory = (*memory)[:n]
	return *memory
}
