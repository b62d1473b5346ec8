// Package logistic solves multinomial logistic regression with an L2 penalty to convergence, as scikit-learn does. Use it when every image has a
// label. Package fewshot instead takes a fixed number of steps on a loss that also covers unlabelled images.
//
// Parameters and sums are float64, and products with features are float32. The result does not depend on the number of threads.
package logistic

import (
	"fmt"
	"math"
	"slices"
	"sync"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/optimize"

	"pupil/internal/base/parallel"
	"pupil/internal/base/plural"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// Problem is to minimise the weighted mean cross-entropy + Penalty |W|^2 / 2.
type Problem struct {
	Width, Classes int
	Features       []float32 // [len(Labels), Width], standardised
	Labels         []int
	Balance        []float64 // weight of an image, by class
	Penalty        float64
	Tolerance      float64 // of the gradient's largest entry
	Iterations     int     // limit for L-BFGS
	Threads        int
}

// Solution is the best point found.
type Solution struct {
	Weights, Intercepts []float64 // [Classes, Width] and [Classes]
	Loss                float64
	Iterations          int
	Converged           bool
}

// Solve runs L-BFGS from zero.
func Solve(p Problem) (Solution, error) {
	weights := p.Classes * p.Width
	o := &objective{Problem: p, metric: newMetric(p)}
	o.scratches.New = func() any {
		return &scratch{logits: make([]float32, block*p.Classes), gradient: make([]float32, weights)}
	}
	for i := range o.stripes {
		o.stripes[i].gradient = make([]float64, weights+p.Classes)
	}
	problem := optimize.Problem{
		Func: func(variables []float64) float64 { return o.evaluate(variables).loss },
		Grad: func(to, variables []float64) { o.metric.gradient(to, o.evaluate(variables).gradient) },
	}
	settings := &optimize.Settings{Converger: o, MajorIterations: p.Iterations}
	result, err := optimize.Minimize(problem, make([]float64, weights+p.Classes), settings, &optimize.LBFGS{Linesearcher: &slopeSearch{}})
	if result == nil { // a line search that fails at the limit of float32 still gives a result
		return Solution{}, err
	}
	at := o.evaluate(result.X)
	if math.IsNaN(at.loss) || math.IsInf(at.loss, 0) {
		return Solution{}, fmt.Errorf("the loss is %v after %s", at.loss, plural.Count(result.MajorIterations, "iteration"))
	}
	return Solution{at.x[:weights:weights], at.x[weights:], at.loss, result.MajorIterations, o.flat(at)}, nil
}

// Threads sum over fixed stripes of the images, which are then added in order. Each stripe is multiplied in blocks that fit a core's cache.
const (
	stripes = 16
	block   = 256
)

// point is the loss and its gradient at the parameters x: the weights, then the intercepts.
type point struct {
	variables   []float64 // x in the coordinates of metric
	x, gradient []float64
	loss        float64
}

type objective struct {
	Problem
	metric    metric
	last      point // the optimiser asks for the loss and the gradient separately
	stripes   [stripes]point
	scratches sync.Pool
}

// scratch is the memory for one block.
type scratch struct {
	ws       kernel.Workspace
	logits   []float32 // [block, Classes], overwritten by their gradient
	gradient []float32 // [Classes, Width]
}

func (o *objective) flat(at point) bool { return floats.Norm(at.gradient, math.Inf(1)) <= o.Tolerance }

// Init implements [optimize.Converger].
func (*objective) Init(int) {}

// Converged implements [optimize.Converger].
func (o *objective) Converged(at *optimize.Location) optimize.Status {
	if o.flat(o.evaluate(at.X)) {
		return optimize.GradientThreshold
	}
	return optimize.NotTerminated
}

func (o *objective) evaluate(variables []float64) point {
	if slices.Equal(variables, o.last.variables) {
		return o.last
	}
	x, n := o.metric.parameters(variables), len(o.Labels)
	weights := vector.Convert[float32](x[:o.Classes*o.Width])
	parallel.For(stripes, o.Threads, func(i int) {
		sum, end := &o.stripes[i], (i+1)*n/stripes
		sum.loss = 0
		clear(sum.gradient)
		for first := i * n / stripes; first < end; first += block {
			o.addBlock(sum, weights, x[len(weights):], first, min(block, end-first))
		}
	})
	at := point{variables: slices.Clone(variables), x: x, gradient: make([]float64, len(x))}
	for _, stripe := range o.stripes {
		at.loss += stripe.loss
		floats.Add(at.gradient, stripe.gradient)
	}
	at.loss /= float64(n)
	for j := range at.gradient {
		at.gradient[j] /= float64(n)
	}
	for j, w := range x[:len(weights)] {
		at.loss += float64(0.5 * o.Penalty * w * w)
		at.gradient[j] += float64(o.Penalty * w)
	}
	o.last = at
	return at
}

// addBlock adds the losses and gradients of count images to sum.
func (o *objective) addBlock(sum *point, weights []float32, intercepts []float64, first, count int) {
	s := o.scratches.Get().(*scratch)
	defer o.scratches.Put(s)
	rows, p := o.Features[first*o.Width:][:count*o.Width], make([]float64, o.Classes)
	kernel.Gemm(false, true, count, o.Classes, o.Width, rows, o.Width, weights, o.Width, false, s.logits, o.Classes, &s.ws)
	for i, label := range o.Labels[first:][:count] {
		row := s.logits[i*o.Classes:][:o.Classes]
		for c, v := range row {
			p[c] = float64(v) + intercepts[c]
		}
		own, weight := p[label], o.Balance[label]
		logSum := vector.Softmax(p)
		sum.loss += float64(weight * (logSum - own))
		p[label]--
		for c, g := range p {
			sum.gradient[len(weights)+c] += float64(weight * g)
			row[c] = float32(weight * g)
		}
	}
	kernel.Gemm(true, false, o.Classes, o.Width, count, s.logits, o.Classes, rows, o.Width, false, s.gradient, o.Width, &s.ws)
	for j, g := range s.gradient {
		sum.gradient[j] += float64(g)
	}
}
