package optim

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"pupil/internal/learn/polar"
)

// Directed is an Optimizer that moves each matrix along an orthogonalised direction. Finding the directions is most of its work, and changes no state, so a
// trainer may find them while it waits for other gradients.
type Directed interface {
	Optimizer
	// Matrices are the groups that need a direction, the largest first.
	Matrices() []Group
	// Lookahead replaces a matrix's gradient by the matrix that is to be orthogonalised. Calls may run at the same time.
	Lookahead(matrix Group, gradient []float32)
	// StepAlong is Step with known directions, which are laid out like the parameters.
	StepAlong(threads Threads, params, gradients, directions []float32, step int, rate float64)
}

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
	scratch  []turner     // one for each goroutine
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
	m.scratch = make([]turner, max(1, min(c.Threads, len(m.matrices))))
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

// turner is the memory of a goroutine that makes the steps of matrices.
type turner struct {
	polar.Workspace
	direction, factor []float32
}

// turnAll makes the steps of matrices that no other goroutine has begun.
func (m *muon) turnAll(t *turner, params, gradients []float32, rate float64) {
	for i := int(m.next.Add(1)) - 1; i < len(m.matrices); i = int(m.next.Add(1)) - 1 {
		g := m.matrices[i]
		t.direction = append(t.direction[:0], gradients[g.Offset:][:g.Len]...)
		m.Lookahead(g, t.direction)
		x := polar.Matrix{Values: t.direction, Columns: g.Columns}
		t.factor = slices.Grow(t.factor[:0], x.Side()*x.Side())[:x.Side()*x.Side()]
		t.Factor(x, t.factor)
		t.Apply(x, t.factor)
		m.turn(g, g.Offset, params, gradients, t.direction, rate)
	}
}

func (m *muon) Matrices() []Group { return m.matrices }

func (m *muon) Lookahead(matrix Group, gradient []float32) {
	velocity := m.first[matrix.Offset:][:len(gradient)]
	for i, g := range gradient {
		gradient[i] = g + float32(m.momentum*(float32(m.momentum*velocity[i])+g))
	}
	scale := float32(1 / (Norm(gradient) + 1e-30))
	for i := range gradient {
		gradient[i] *= scale
	}
}

func (m *muon) StepAlong(threads Threads, params, gradients, directions []float32, step int, rate float64) {
	threads(len(params), elementWork, func(from, to int) {
		for _, g := range m.matrices {
			part := g.within(from, to)
			m.turn(g, part.Offset, params, gradients, directions[part.Offset:][:part.Len], rate)
		}
		m.stepRange(params, gradients, step, vectorRate*rate, from, to)
	})
}

// turn makes the step of a matrix's elements from an offset on, as far as their direction is given.
func (m *muon) turn(matrix Group, offset int, params, gradients, direction []float32, rate float64) {
	n, rate := len(direction), matrix.rate(rate)
	params, gradients, velocity := params[offset:][:n], gradients[offset:][:n], m.first[offset:][:n]
	keep := float32(1 - float64(rate*m.decay))
	scale := float32(rate * math.Sqrt(float64(max(matrix.Len/matrix.Columns, matrix.Columns))))
	for i, u := range direction {
		velocity[i] = float32(m.momentum*velocity[i]) + gradients[i]
		params[i] = float32(keep*params[i]) - float32(scale*u)
	}
}
