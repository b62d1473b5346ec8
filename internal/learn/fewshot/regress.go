package fewshot

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// Regression is ridge regression on the features of some of a problem's images. One factorisation serves any number of targets, and gives each
// image's prediction from all the others, so cross-validation is free. Its results do not depend on the number of threads.
//
// Targets are [len(Images), columns], and NaN is unknown.
type Regression struct {
	Images []int // in ascending order

	problem     Problem
	mean, scale []float64
	rows        []float32 // standardised
	ridge       solver
	ws          *kernel.Workspace
}

// penalty is the ridge penalty for features of the usual length. It was the best or close to it with 50 and with 1,000 labels, for tags and for numbers.
const penalty = 10

// NewRegression prepares a regression on the images with a label of 0, and also on those without a label if the heap is wanted. Of either kind it takes
// a sample if there are very many.
func NewRegression(ctx context.Context, p Problem, heap bool) (*Regression, error) {
	r := &Regression{problem: p, ws: new(kernel.Workspace), Images: sample(p.Labels, 1, cmp.Or(p.Sample, enough))}
	r.Images = slices.DeleteFunc(r.Images, func(image int) bool { return !heap && p.Labels[image] < 0 })
	if len(r.Images) == 0 {
		return nil, errNoImages
	}
	x, err := p.read(r.Images)
	if err != nil {
		return nil, err
	}
	r.mean, r.scale = standardise(x, p.Width, p.Second)
	r.rows, r.ridge = x, newSolver(x, p.Width, penalty, r.ws)
	return r, ctx.Err()
}

// LeaveOneOut returns each image's prediction from the other images' targets. With Groups, those of its own group are left out too.
func (r *Regression) LeaveOneOut(targets []float32, columns int) []float32 {
	predictions := make([]float32, len(targets))
	r.ridge.leaveOneOut(predictions, r.complete(targets, columns), columns)
	for k, s := range r.sparse(targets, columns) {
		for i, row := range vector.Flat(r.rows, r.problem.Width).All {
			predictions[i*columns+k] = float32(vector.Dot(row, s.weights) + s.bias)
		}
		for at, i := range s.known {
			predictions[i*columns+k] = s.leftOut[at]
		}
	}
	if r.problem.Groups != nil {
		r.leaveGroupsOut(predictions, targets, columns)
	}
	return predictions
}

// leaveGroupsOut predicts the labelled images anew, from the other folds' targets.
func (r *Regression) leaveGroupsOut(predictions, targets []float32, columns int) {
	const folds = 5
	rows := vector.Flat(r.rows, r.problem.Width)
	for _, held := range subset.Folds(grouping.Folds(subset.Pick(r.problem.Groups, r.Images), subset.Pick(r.problem.Labels, r.Images), folds)) {
		others := slices.Clone(targets)
		for _, i := range held {
			for k := range columns {
				others[i*columns+k] = float32(math.NaN())
			}
		}
		for k, s := range r.sparse(others, columns) {
			for at, row := range rows.Pick(held).All {
				predictions[held[at]*columns+k] = float32(vector.Dot(row, s.weights) + s.bias)
			}
		}
	}
}

// columnFit is the fit of one column to the rows where it is known.
type columnFit struct {
	known   []int
	leftOut []float32 // of the known rows
	weights []float32 // of the standardised features
	bias    float64
}

// sparse yields a fit of its own for each column with many unknown targets. Completing these would converge slowly, and would pass each image's
// target on to its own prediction.
func (r *Regression) sparse(targets []float32, columns int) iter.Seq2[int, columnFit] {
	const few = 0.05 // share of unknown targets that is not worth a factorisation
	return func(yield func(int, columnFit) bool) {
		var own solver
		var before []int
		var mean []float32
		for k := range columns {
			s := columnFit{known: subset.Where(len(r.Images), func(i int) bool { return !unknown(targets[i*columns+k]) })}
			if len(s.known) == 0 || float64(len(s.known)) >= (1-few)*float64(len(r.Images)) {
				continue
			}
			if !slices.Equal(s.known, before) {
				rows := vector.Flat(r.rows, r.problem.Width).Pick(s.known)
				x := rows.Copy(nil)
				before, mean = s.known, rows.Mean()
				for i := range x {
					x[i] -= mean[i%rows.Width]
				}
				own = newSolver(x, rows.Width, penalty, r.ws)
			}
			y := make([]float32, len(s.known))
			for at, i := range s.known {
				y[at] = targets[i*columns+k]
			}
			s.leftOut, s.weights = make([]float32, len(y)), own.weights(y, 1)
			s.bias = float64(vector.Flat(y, 1).Mean()[0]) - vector.Dot(mean, s.weights)
			if own.leaveOneOut(s.leftOut, y, 1); !yield(k, s) {
				return
			}
		}
	}
}

func unknown(target float32) bool { return math.IsNaN(float64(target)) }

// complete replaces unknown targets by their predictions from the others, at which they have no effect on the fit.
func (r *Regression) complete(targets []float32, columns int) []float32 {
	const rounds = 20
	if !slices.ContainsFunc(targets, unknown) {
		return targets
	}
	sums, counts := make([]float32, columns), make([]float32, columns)
	for i, t := range targets {
		if !unknown(t) {
			sums[i%columns] += t
			counts[i%columns]++
		}
	}
	filled, predictions := slices.Clone(targets), make([]float32, len(targets))
	for round := range rounds {
		for i, t := range targets {
			if unknown(t) && round == 0 {
				filled[i] = sums[i%columns] / max(1, counts[i%columns])
			} else if unknown(t) {
				filled[i] = (filled[i] + predictions[i]) / 2 // a whole step can overshoot
			}
		}
		r.ridge.leaveOneOut(predictions, filled, columns)
	}
	return filled
}

// Solve returns the linear function of the original features that fits the targets best.
func (r *Regression) Solve(targets []float32, columns int) *Head {
	filled, width := r.complete(targets, columns), r.problem.Width
	h := &Head{Weights: r.ridge.weights(filled, columns), Bias: vector.Flat(filled, columns).Mean()}
	for k, s := range r.sparse(targets, columns) {
		copy(h.Weights[k*width:], s.weights)
		h.Bias[k] = float32(s.bias)
	}
	for k := range columns {
		bias := float64(h.Bias[k])
		for j, w := range h.Weights[k*width:][:width] {
			scaled := float32(float64(w) * r.scale[j])
			h.Weights[k*width+j], bias = scaled, bias-float64(float64(scaled)*r.mean[j])
		}
		h.Bias[k] = float32(bias)
	}
	return h
}

// Apply returns a head's logits for all of the problem's images, [images, logits].
func (r *Regression) Apply(h *Head) ([]float32, error) {
	n := len(h.Bias)
	all := make([]float32, len(r.problem.Labels)*n)
	err := r.problem.batches(func(first int, rows vector.Rows) {
		h.Logits(rows, r.problem.Threads, func(i int, logits []float32) { copy(all[(first+i)*n:], logits) })
	})
	return all, err
}
