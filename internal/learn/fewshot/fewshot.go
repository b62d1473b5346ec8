// Package fewshot fits a linear classifier to frozen features, from few labels or from guesses alone, with the help of unlabelled images.
//
// The classifier is fitted to the labels, and then also to the prior mutual information of the unlabelled images: its predictions should be confident,
// with class frequencies that match a prior (TIM, Boudiaf et al. 2020). A wrong prior does harm, so it is learned from the predictions; see
// [learnPrior].
//
// The result has the same bits for any number of threads, on all machines of a kernel class.
package fewshot

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/kernel"
)

// Problem is some images and what is known of their classes.
type Problem struct {
	Width, Classes int
	Features       []float32 // [images, Width]
	Labels         []int     // -1: none
	Hints          []float64 // probabilities from another source, such as words, [images, Classes]; nil: none
	Likeness       []float32 // by that source, of each image to its best class, 0 for unrelated ones; nil: by the features of labelled images

	Information float64 // weight of the prior mutual information; 0: unlabelled images count only by their hints
	Balance     float64 // the power of ClassWeights; 0: all labels count the same
	Sample      int     // labelled images that the fit uses at most, and unlabelled ones; 0: as many as make a difference
	Threads     int

	// Read stands in for Features that do not fit into memory. It returns those of some images, ascending, in a new slice.
	Read func(images []int) ([]float32, error)
}

// Head gives the logits features Weights^T + Bias.
type Head struct {
	Weights, Bias []float32
	Answers       []float32 // probabilities of the Problem's images, [images, Classes]; a label is the most probable class of its image
	Strays        []bool    // the unlabelled images that seem to be of no class. They have no part in the fit, and their answers are even
}

// The settings of a fit, chosen on four sets of photographs (docs/few-labels.md).
const (
	length  = 5.0 // of a typical image's features
	decay   = 1e-3
	rate    = 0.03
	opening = 60 // steps on labels and hints alone
	rounds  = 3  // each with a new prior
	steps   = 40 // of a round

	enough = 20000 // labelled and unlabelled images, each; more would cost time and change little

	certainty = 0.3 // weight of the answers' entropy
	frequency = 0.5 // weight of their frequencies' divergence from the prior
	counted   = 0.1 // share of that which is left for a prior that was counted, and may be wrong
	hinted    = 0.3 // weight of the hints
	trust     = 0.7 // share of a label in its image's answer
)

// Fit fits a head. A class that has neither a label nor hints is never the answer without Information, and with it gets whatever cluster is left.
func Fit(ctx context.Context, p Problem) (*Head, error) {
	marks, err := strays(p)
	if err != nil {
		return nil, err
	}
	f, err := descended(ctx, p, marks)
	if err != nil {
		return nil, err
	}
	h, err := f.head()
	if err != nil {
		return nil, err
	}
	h.Strays = marks
	for cell := range h.Answers {
		if marks[cell/p.Classes] {
			h.Answers[cell] = 1 / float32(p.Classes)
		}
	}
	return h, nil
}

// descended is a fit after its last step. It leaves out the images that are marked, if any are.
func descended(ctx context.Context, p Problem, without []bool) (*fit, error) {
	if len(p.Labels) == 0 {
		return nil, errors.New("there are no images to fit a head to")
	}
	f, err := newFit(p, without)
	if err != nil {
		return nil, err
	}
	defer f.ws.Join()
	var prior prior
	for step := range opening + rounds*steps {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		f.predict()
		if step >= opening && (step-opening)%steps == 0 {
			if p.Information == 0 || f.unlabelled == 0 {
				break
			}
			prior = learnPrior(f.frequencies())
		}
		f.descend(prior)
	}
	return f, nil
}

// fit is the state of one. It works on a sample of the images.
type fit struct {
	Problem
	ws         kernel.Workspace
	sample     []int
	unlabelled int       // in the sample
	balance    []float64 // weights of the classes' labels
	mean       []float64
	scale      float64
	x          []float32 // their centred and scaled features

	weights, bias parameter
	logits        []float32
	logP, p       []float64
}

func newFit(p Problem, without []bool) (f *fit, err error) {
	f = &fit{Problem: p}
	f.sample = slices.DeleteFunc(sample(p.Labels, p.Classes, cmp.Or(p.Sample, enough)), func(image int) bool { return without != nil && without[image] })
	if f.x, err = p.read(f.sample); err != nil {
		return nil, err
	}
	f.ws.Share(make(chan struct{}, max(0, p.Threads-1)))
	labels := make([]int, len(f.sample))
	for i, image := range f.sample {
		labels[i] = p.Labels[image]
		if labels[i] < 0 {
			f.unlabelled++
		}
	}
	f.balance = ClassWeights(labels, p.Classes, p.Balance)
	f.mean, f.scale = standardise(f.x, p.Width)
	cells := len(f.sample) * p.Classes
	f.logits, f.logP, f.p = make([]float32, cells), make([]float64, cells), make([]float64, cells)
	f.weights, f.bias = newParameter(p.Classes*p.Width, 3*rate/math.Sqrt(float64(p.Width))), newParameter(p.Classes, rate)
	f.startAtCentroids()
	return f, nil
}

// target writes the shares of the classes in what is known of an image of the sample. It returns the image's weight in the loss.
func (f *fit) target(i int, shares []float64) (weight float64) {
	clear(shares)
	switch image := f.sample[i]; {
	case f.Labels[image] >= 0:
		shares[f.Labels[image]] = 1
		return f.balance[f.Labels[image]] / float64(len(f.sample)-f.unlabelled)
	case f.Hints != nil:
		copy(shares, f.Hints[image*f.Classes:])
		return hinted / float64(f.unlabelled)
	}
	return 0
}

// startAtCentroids points each class's weights at the mean of its images.
func (f *fit) startAtCentroids() {
	shares := make([]float64, f.Classes)
	for i := range f.sample {
		weight := f.target(i, shares)
		for k, share := range shares {
			f.logits[i*f.Classes+k] = float32(share * weight)
		}
	}
	kernel.Gemm(true, false, f.Classes, f.Width, len(f.sample), f.logits, f.Classes, f.x, f.Width, false, f.weights.values, f.Width, &f.ws)
	normalise(f.weights.values, f.Width)
}

func (f *fit) predict() {
	kernel.Gemm(false, true, len(f.sample), f.Classes, f.Width, f.x, f.Width, f.weights.values, f.Width, false, f.logits, f.Classes, &f.ws)
	for at := 0; at < len(f.logits); at += f.Classes {
		softmax(f.logits[at:][:f.Classes], f.bias.values, f.logP[at:][:f.Classes], f.p[at:][:f.Classes])
	}
}

func softmax(logits, bias []float32, logP, p []float64) {
	for k, v := range logits {
		logP[k] = float64(v) + float64(bias[k])
	}
	top, sum := logP[0], 0.0
	for _, v := range logP { // slices.Max takes several times as long, for the sake of NaNs
		if v > top {
			top = v
		}
	}
	for k := range logP {
		logP[k] -= top
	}
	kernel.Exps(p, logP)
	for _, v := range p {
		sum += v
	}
	logSum := elementary.Log(sum)
	for k := range p {
		p[k], logP[k] = p[k]/sum, logP[k]-logSum
	}
}

// frequencies are those of the classes in the answers for unlabelled images, with one more image of each.
func (f *fit) frequencies() []float64 {
	counts := slices.Repeat([]float64{1}, f.Classes)
	for i, image := range f.sample {
		if f.Labels[image] < 0 {
			for k, p := range f.p[i*f.Classes:][:f.Classes] {
				counts[k] += p
			}
		}
	}
	for k := range counts {
		counts[k] /= float64(f.unlabelled + f.Classes)
	}
	return counts
}

// prior is how frequent the classes are expected to be; the zero value expects nothing.
type prior struct {
	logs   []float64 // up to a constant
	weight float64
}

// learnPrior returns the logarithms m + d a, where a is how far that of each class's frequency is from their mean m. A classifier of few labels
// miscounts by about a fifth, so a spread of that size is taken for noise (d = 0, an even prior), and a far larger one for real (d = 1).
func learnPrior(frequencies []float64) prior {
	const noise = 0.2 * 0.2 // variance of a logarithm
	a, m, variance := make([]float64, len(frequencies)), 0.0, 0.0
	for k, v := range frequencies {
		a[k] = elementary.Log(v)
		m += a[k] / float64(len(a))
	}
	for k := range a {
		a[k] -= m
		variance += float64(a[k]*a[k]) / float64(len(a)-1)
	}
	d := 0.0
	if variance > noise {
		d = 1 - float64(noise/variance*(noise/variance))
	}
	for k := range a {
		a[k] = m + float64(d*a[k])
	}
	return prior{a, frequency * (1 - float64(d*(1-counted)))}
}

// descend takes a step from the last prediction. Without a prior it leaves out the mutual information.
func (f *fit) descend(prior prior) {
	excess := f.frequencies() // the logarithm of each over its prior
	for k, log := range prior.logs {
		excess[k] = elementary.Log(excess[k]) - log
	}
	gradient, biases, cost := f.logits, make([]float64, f.Classes), make([]float64, f.Classes)
	shares := make([]float64, f.Classes)
	for i, image := range f.sample {
		p, logP, expected := f.p[i*f.Classes:][:f.Classes], f.logP[i*f.Classes:][:f.Classes], 0.0
		clear(cost)
		for k := range prior.logs {
			if f.Labels[image] < 0 {
				cost[k] = float64(float64(prior.weight*excess[k])-float64(certainty*logP[k])) * f.Information / float64(f.unlabelled)
				expected += float64(p[k] * cost[k])
			}
		}
		weight := f.target(i, shares)
		for k, share := range shares {
			g := float64(weight*(p[k]-share)) + float64(p[k]*(cost[k]-expected))
			gradient[i*f.Classes+k], biases[k] = float32(g), biases[k]+g
		}
	}
	for k, w := range f.weights.values {
		f.weights.gradient[k] = decay * w
	}
	kernel.Gemm(true, false, f.Classes, f.Width, len(f.sample), gradient, f.Classes, f.x, f.Width, true, f.weights.gradient, f.Width, &f.ws)
	for k, g := range biases {
		f.bias.gradient[k] = float32(g)
	}
	f.weights.update()
	f.bias.update()
}

// head restates the classifier for features as they are, and answers for all images.
func (f *fit) head() (*Head, error) {
	defer f.ws.Join()
	h := &Head{Weights: make([]float32, len(f.weights.values)), Answers: make([]float32, len(f.Labels)*f.Classes)}
	for k, b := range f.bias.values {
		bias := float64(b)
		for j, mean := range f.mean {
			w := float64(float64(f.weights.values[k*f.Width+j]) * f.scale)
			h.Weights[k*f.Width+j], bias = float32(w), bias-float64(w*mean)
		}
		h.Bias = append(h.Bias, float32(bias))
	}
	err := f.batches(func(first, n int, rows []float32) {
		kernel.Gemm(false, true, n, f.Classes, f.Width, rows, f.Width, h.Weights, f.Width, false, h.Answers[first*f.Classes:], f.Classes, &f.ws)
	})
	if err != nil {
		return nil, err
	}
	p, logP := make([]float64, f.Classes), make([]float64, f.Classes)
	for image, label := range f.Labels {
		answer := h.Answers[image*f.Classes:][:f.Classes]
		softmax(answer, h.Bias, logP, p)
		for k, v := range p {
			if label >= 0 {
				v = float64((1 - trust) * v)
			}
			if k == label {
				v += trust
			}
			answer[k] = float32(v)
		}
	}
	return h, nil
}
