// Package patches fits a linear head to the patch features of a few images, so that a teacher can say what is where in all others. It also finds the
// principal components of patch features, for a student to learn.
//
// It takes a fixed number of steps with the kernels' products, so every worker gets the same bits.
package patches

import (
	"context"
	"errors"
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
)

// Enough is the number of patches beyond which a head gains little.
const Enough = 20_000

// Problem collects labelled patches.
type Problem struct {
	Width, Kinds int
	Groups       []string // of the images, for Validate; nil: none

	features []float32 // [patches, Width]
	shares   []float32 // [patches, Kinds]
	images   []int     // the first patch of each
}

// Add takes an image's features, and the share of each kind in each patch. It keeps about most patches, of each kind alike as far as there are enough.
func (p *Problem) Add(features, shares []float32, most int) {
	byKind := make([][]int, p.Kinds)
	for patch := range len(shares) / p.Kinds {
		row := shares[patch*p.Kinds:][:p.Kinds]
		if kind := vector.Argmax(row); row[kind] > 0 {
			byKind[kind] = append(byKind[kind], patch)
		}
	}
	p.images = append(p.images, len(p.shares)/p.Kinds)
	slices.SortStableFunc(byKind, func(a, b []int) int { return len(a) - len(b) })
	for k, all := range byKind {
		n := min(len(all), max(1, most/(p.Kinds-k)))
		most -= n
		for i := range n {
			patch := all[i*len(all)/n]
			p.features = append(p.features, features[patch*p.Width:][:p.Width]...)
			for _, share := range shares[patch*p.Kinds:][:p.Kinds] { // it stands for those that are left out
				p.shares = append(p.shares, share*float32(len(all))/float32(n))
			}
		}
	}
}

// Head is a linear layer on patch features, with an output for each kind or component. It has only weights and biases.
type Head fewshot.Head

// How a head is fitted.
const (
	penalty = 0.04 // on the weights of standardised features
	balance = 0.5  // a kind weighs its area to the power of minus this
	steps   = 150
	rate    = 0.02
)

// ErrUnlabelled means that the labels leave everything unknown.
var ErrUnlabelled = errors.New("no pixel of the images is labelled")

// Fit minimises the weighted cross-entropy with Adam.
func (p *Problem) Fit(ctx context.Context) (*Head, error) {
	n := len(p.shares) / p.Kinds
	if n == 0 {
		return nil, ErrUnlabelled
	}
	x, mean, scale := standardised(p.features, p.Width)
	wanted, weights := p.weighted(), p.Kinds*p.Width
	params := make([]float32, weights+p.Kinds)
	h, gradient := &Head{Weights: params[:weights], Bias: params[weights:]}, make([]float32, len(params))
	optimiser, ws := NewAdam(len(params)), new(kernel.Workspace)
	logits, exps := make([]float32, len(wanted)), make([]float64, len(wanted))
	for step := range steps {
		if err := context.Cause(ctx); err != nil {
			return nil, err
		}
		h.shifted(logits, x, exps, ws)
		for at := 0; at < len(logits); at += p.Kinds {
			var sum, weight float64
			for k := at; k < at+p.Kinds; k++ {
				sum, weight = sum+exps[k], weight+float64(wanted[k])
			}
			for k := at; k < at+p.Kinds; k++ {
				logits[k] = float32(weight*exps[k]/sum) - wanted[k]
			}
		}
		kernel.Gemm(true, false, p.Kinds, p.Width, n, logits, p.Kinds, x, p.Width, false, gradient, p.Width, ws)
		kernel.SumRows(n, p.Kinds, logits, gradient[weights:])
		for i, w := range h.Weights {
			gradient[i] += float32(penalty * w)
		}
		optimiser.Step(params, gradient, rate*float64(steps-step)/steps)
	}
	for i := range h.Weights {
		h.Weights[i] *= scale[i%p.Width]
		h.Bias[i/p.Width] -= float32(h.Weights[i] * mean[i%p.Width])
	}
	return h, nil
}

// weighted returns the shares times their kinds' weights, with the sum 1.
func (p *Problem) weighted() []float32 {
	areas, total := make([]float64, p.Kinds), 0.0
	for i, share := range p.shares {
		areas[i%p.Kinds] += float64(share)
	}
	weights := make([]float64, p.Kinds)
	for k, area := range areas {
		weights[k] = elementary.Exp(-balance * elementary.Log(max(area, 1)))
		total += float64(weights[k] * area)
	}
	wanted := make([]float32, len(p.shares))
	for i, share := range p.shares {
		wanted[i] = float32(float64(share) * weights[i%p.Kinds] / total)
	}
	return wanted
}

// standardised returns rows with the mean 0 and the deviation 1 in each column, and what was subtracted and multiplied.
func standardised(rows []float32, width int) (out, mean, scale []float32) {
	mean, scale, out = vector.Flat(rows, width).Mean(), make([]float32, width), make([]float32, len(rows))
	squares := make([]float64, width)
	for i, v := range rows {
		out[i] = v - mean[i%width]
		squares[i%width] += float64(float64(out[i]) * float64(out[i]))
	}
	for j, sum := range squares {
		scale[j] = float32(1 / math.Sqrt(sum/float64(len(rows)/width)+1e-6))
	}
	for i := range out {
		out[i] *= scale[i%width]
	}
	return out, mean, scale
}

// Apply writes the layer's outputs for some patches, [patches, outputs].
func (h *Head) Apply(outputs, features []float32, ws *kernel.Workspace) {
	each := len(h.Bias)
	width, n := len(h.Weights)/each, len(outputs)/each
	kernel.Gemm(false, true, n, each, width, features, width, h.Weights, width, false, outputs, each, ws)
	kernel.AddBias(n, each, outputs, h.Bias)
}

// shifted writes the logits of some patches, less the largest of each, and their exponentials.
func (h *Head) shifted(logits, features []float32, exps []float64, ws *kernel.Workspace) {
	h.Apply(logits, features, ws)
	for row := range slices.Chunk(logits, len(h.Bias)) {
		top := row[vector.Argmax(row)]
		for k := range row {
			row[k] = max(row[k]-top, -80)
		}
	}
	for i, z := range logits {
		exps[i] = float64(z)
	}
	kernel.Exps(exps, exps)
}

// Answer writes the log-probabilities of the kinds for some patches, [patches, kinds].
func (h *Head) Answer(answers, features []float32) {
	exps, kinds := make([]float64, len(answers)), len(h.Bias)
	h.shifted(answers, features, exps, new(kernel.Workspace))
	for at := 0; at < len(answers); at += kinds {
		sum := 0.0
		for _, e := range exps[at:][:kinds] {
			sum += e
		}
		logSum := float32(elementary.Log(sum))
		for k := range kinds {
			answers[at+k] -= logSum
		}
	}
}

// Adam is the optimiser of Kingma and Ba.
type Adam struct {
	mean, square []float64
	left         [2]float64 // of their initial zeros
}

// NewAdam returns one for n parameters.
func NewAdam(n int) *Adam { return &Adam{make([]float64, n), make([]float64, n), [2]float64{1, 1}} }

// Step moves the parameters against their gradient.
func (a *Adam) Step(params, gradient []float32, rate float64) {
	const first, second = 0.9, 0.99
	a.left = [2]float64{float64(a.left[0] * first), float64(a.left[1] * second)}
	for i, v := range gradient {
		g := float64(v)
		a.mean[i] = float64(first*a.mean[i]) + float64((1-first)*g)
		a.square[i] = float64(second*a.square[i]) + float64((1-second)*g*g)
		params[i] -= float32(rate * a.mean[i] / (1 - a.left[0]) / (math.Sqrt(a.square[i]/(1-a.left[1])) + 1e-9))
	}
}
