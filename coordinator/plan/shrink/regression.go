package shrink

import (
	"context"

	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// stripInputs is how many inputs are fitted at once, so that time and memory grow only linearly with their number.
const stripInputs = 1200

// regression is the problem of bringing act(y + x W + bias) close to act(targets).
type regression struct {
	algebra
	x, y    matrix // [rows, inputs] and [rows, outputs]
	targets []float32
	act     graph.Activation
	held    int // the last rows, from images of their own, which only choose how far each correction goes
}

// improve corrects weights and a bias by ridge regression on their errors, so they stay as they are where the sample says little. It overwrites the problem.
// In a second sweep over the inputs, the errors that a ReLU hides no longer count.
func (r regression) improve(ctx context.Context, weights matrix, bias []float32) error {
	r.addProduct(r.y, r.x, weights).shift(bias)
	rows := r.x.rows - r.held
	offset := asMatrix(scaled(r.x.view(0, rows, 0, r.x.cols).mean(), -1), r.x.cols)
	r.x.shift(offset.data)
	roots := make([]matrix, (r.x.cols+stripInputs-1)/stripInputs)
	errs, act := newMatrix(r.y.rows, r.y.cols), kernel.Identity
	for sweep := range 2 {
		if sweep == 1 && (r.act == graph.ReLU || r.act == graph.ReLU6) {
			act = backend.Activations[r.act]
			kernel.ActForward(act, r.targets, r.targets)
		}
		for i := 0; i < len(roots) && ctx.Err() == nil; i++ {
			from := i * r.x.cols / len(roots)
			n := (i+1)*r.x.cols/len(roots) - from
			x := r.x.view(0, rows, from, n)
			if sweep == 0 {
				roots[i] = r.inverseRoot(r.upperGram(x), 1e-3+float64(2*r.x.cols)/float64(rows))
			}
			kernel.ActForward(act, r.y.data, errs.data)
			for j, target := range r.targets {
				errs.data[j] = target - errs.data[j]
			}
			change, mean := r.solve(roots[i], r.product(x.t(), errs)), errs.mean()
			change.data = scaled(change.data, r.step(act, r.product(r.x.view(rows, r.held, from, n), change), errs.data[rows*errs.cols:], mean))
			r.addProduct(r.y, r.x.view(0, r.x.rows, from, n), change).shift(mean)
			strip := weights.data[from*weights.cols:][:len(change.data)]
			kernel.Add(strip, change.data, strip)
			kernel.Add(bias, r.addProduct(asMatrix(mean, len(mean)), offset.view(0, 1, from, n), change).data, bias)
		}
	}
	if !finite(weights.data) || !finite(bias) {
		return errNotFinite
	}
	return ctx.Err()
}

// step returns the multiple of a move of the held rows that best removes their errors, apart from the mean error.
func (r regression) step(act kernel.Activation, move matrix, errs, mean []float32) float32 {
	const longest = 3
	y, before := r.y.data[len(r.y.data)-len(errs):], make([]float32, len(errs))
	kernel.Add(move.data, y, move.data)
	kernel.ActForward(act, move.data, move.data)
	kernel.ActForward(act, y, before)
	kernel.Add(move.data, scaled(before, -1), move.data)
	asMatrix(errs, len(mean)).shift(scaled(mean, -1))
	return float32(min(longest, max(0, vector.Dot(move.data, errs)/max(tiny, kernel.SumSquares(move.data)))))
}
