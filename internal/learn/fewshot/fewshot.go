// Package fewshot fits a linear classifier to frozen features, from few labels or from guesses alone, with the help of unlabelled images.
//
// The classifier is fitted to the labels, and then also to the prior mutual information of the unlabelled images: its predictions should be confident,
// with class frequencies that match a prior (TIM, Boudiaf et al. 2020). A wrong prior does harm, so it is learned from the predictions; see
// [learnPrior]. Zero-shot scores can take the place of labels, after a [refinement]. Images from another site get a head of their own; see [Adapt].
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
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/frequency"
)

// Problem holds the features of images and what is known about their classes.
type Problem struct {
	Width, Classes int
	Features       []float32 // [images, Width]
	Second         int       // how many of the features, at the end, are from a second network
	Labels         []int     // -1: none
	Hints          []float64 // probabilities from another source, such as words, [images, Classes]; nil: none
	Names          *Names    // replaces Hints by scores that are refined first; nil: none
	Likeness       []float32 // each image's similarity to its best class by that source, 0 if unrelated; nil: compare with the labelled images
	Sites          []int     // where each image was taken, as package site numbers them; nil: at home
	Groups         []string  // of the images, each of which stays in one fold of a cross-validation; nil: none

	Information float64 // weight of the prior mutual information; 0: unlabelled images count only by their hints
	Term        Term    // by which a head learns from the unlabelled images of a site
	Balance     float64 // the power of ClassWeights; 0: all labels count the same
	LabelPrior  bool    // the logits of labelled images get the labels' log frequencies in the fit, so that the head finds all classes equally well
	Open        bool    // some unlabelled images may be of other classes; see foreign
	Outliers    bool    // any share of them may be unrelated; see markOutliers
	CheckClaims bool    // a class gives back the unlabelled images that the labels show to be another's; see fitChecked
	Sample      int     // limit on the labelled images in the fit, and separately on the unlabelled ones; 0: 20,000
	Threads     int

	// Read replaces Features if it is set. It takes images in ascending order and returns their features in a new slice.
	Read func(images []int) ([]float32, error)

	view *vector.Rows // replaces Features; see From
}

// Head is a linear classifier: logits = features Weights^T + Bias.
type Head struct {
	Weights, Bias []float32
	Answers       []float32 // probabilities of the Problem's images, [images, Classes]; a label is the most probable class of its image
	Strays        []bool    // unlabelled images that seem to belong to no class; the fit skips them, and the answers of unrelated ones are uniform
	Far           int       // with Open: the unlabelled images that are further from every class than nine in ten labelled ones

	// Coherence, with Open, is how often the nearest neighbours of an unlabelled image get its answer. It needs no labels, and is near the accuracy. It is 0
	// if there are too few images for so many classes.
	Coherence float64

	Sites []*Adapted // the heads that have given the answers at the problem's sites
}

// The settings of a fit, chosen on four sets of photographs (docs/few-labels.md). With five labels per class, the rounds on unlabelled
// images gain 1.4 points on average, but lose 1.5 on the groceries (bench head).
const (
	length  = 5.0 // of a typical image's features
	decay   = 1e-3
	rate    = 0.03
	opening = 60 // steps on labels and hints alone
	rounds  = 3  // each with a new prior
	steps   = 40 // of a round

	enough = 20000 // labelled and unlabelled images, each; more would cost time and change little

	certainty = 0.3 // weight of the answers' entropy
	diversity = 0.5 // weight of their frequencies' divergence from the prior
	counted   = 0.1 // factor on that weight for an estimated prior, which may be wrong
	hinted    = 0.3 // weight of the hints
	trust     = 0.7 // share of a label in its image's answer
)

var errNoImages = errors.New("there are no images to fit a head to")

// Fit fits a head and classifies every image. A class with neither labels nor hints is never predicted if Information is 0; otherwise it takes a leftover
// cluster.
func Fit(ctx context.Context, p Problem) (*Head, error) {
	if len(p.Adaptable()) > 0 {
		return fitSites(ctx, p)
	}
	if p.CheckClaims {
		return fitChecked(ctx, p)
	}
	marks, err := strays(p)
	if err == nil && p.Names != nil && slices.Contains(marks, true) {
		err = confirmStrays(ctx, p, marks)
	}
	if err == nil && p.Outliers {
		err = markOutliers(p, marks)
	}
	if err != nil {
		return nil, err
	}
	skipped, far, err := foreign(p)
	if err != nil {
		return nil, err
	}
	for image, marked := range marks {
		skipped[image] = skipped[image] || marked
	}
	f, err := optimise(ctx, p, skipped)
	if err != nil {
		return nil, err
	}
	h := f.head()
	h.Far = far
	if h.Strays = skipped; p.Outliers { // the others that the fit has skipped are mostly unusual images of the classes
		h.Strays = marks
	}
	if err = h.answer(p, marks); err == nil && p.Open {
		err = h.measureCoherence(ctx, p, skipped)
	}
	if err != nil {
		return nil, err
	}
	return h, nil
}

// Train is like Fit, but returns only Weights and Bias and does not search for strays. It reads no more than the sample.
func Train(ctx context.Context, p Problem) (*Head, error) {
	f, err := optimise(ctx, p, nil)
	if err != nil {
		return nil, err
	}
	return f.head(), nil
}

// optimise runs all steps of a fit. It skips the images that are marked in without, which may be nil.
func optimise(ctx context.Context, p Problem, without []bool) (*fit, error) {
	if len(p.Labels) == 0 {
		return nil, errNoImages
	}
	f, err := newFit(p, without)
	if err != nil {
		return nil, err
	}
	defer f.ws.Join()
	if p.Names != nil && f.unlabelled > 0 {
		if f.refined, err = f.refine(ctx); err != nil {
			return nil, err
		}
	}
	f.startAtCentroids()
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

// fit is the state of the optimisation, which uses a sample of the images.
type fit struct {
	Problem
	ws          kernel.Workspace
	sample      []int
	unlabelled  int       // in the sample
	balance     []float64 // weights of the classes' labels
	logPrior    []float32 // the labels' log frequencies, with LabelPrior
	mean, scale []float64 // of each feature
	x           []float32 // the sample's centred and scaled features
	refined     []float32 // the sample's class probabilities by Names
	hinted      float64   // the weight of the hints, or of those probabilities

	weights, bias parameter
	logits        []float32
	logP, p       []float64
}

func newFit(p Problem, without []bool) (f *fit, err error) {
	f = &fit{Problem: p, hinted: hinted}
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
	if p.LabelPrior {
		f.logPrior = vector.Convert[float32](frequency.Logs(frequency.OfLabels(labels, p.Classes)))
	}
	f.mean, f.scale = standardise(f.x, p.Width, p.Second)
	cells := len(f.sample) * p.Classes
	f.logits, f.logP, f.p = make([]float32, cells), make([]float64, cells), make([]float64, cells)
	f.weights, f.bias = newParameter(p.Classes*p.Width, 3*rate/math.Sqrt(float64(p.Width))), newParameter(p.Classes, rate)
	return f, nil
}

// target writes the target distribution of the sample's i-th image to shares, and returns the image's weight in the loss.
func (f *fit) target(i int, shares []float64) (weight float64) {
	clear(shares)
	switch image := f.sample[i]; {
	case f.Labels[image] >= 0:
		shares[f.Labels[image]] = 1
		return f.balance[f.Labels[image]] / float64(len(f.sample)-f.unlabelled)
	case f.refined != nil:
		for k := range shares {
			shares[k] = float64(f.refined[i*f.Classes+k])
		}
		return f.hinted / float64(f.unlabelled)
	case f.Hints != nil:
		copy(shares, f.Hints[image*f.Classes:])
		return f.hinted / float64(f.unlabelled)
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
	for row := range slices.Chunk(f.weights.values, f.Width) {
		if norm := math.Sqrt(vector.Dot(row, row)); norm > 0 {
			for j, v := range row {
				row[j] = float32(float64(v) / norm) // vector.Normalise multiplies, which may round differently and change trained weights
			}
		}
	}
}

func (f *fit) predict() {
	kernel.Gemm(false, true, len(f.sample), f.Classes, f.Width, f.x, f.Width, f.weights.values, f.Width, false, f.logits, f.Classes, &f.ws)
	for i, image := range f.sample {
		at := i * f.Classes
		for k := 0; k < len(f.logPrior) && f.Labels[image] >= 0; k++ {
			f.logits[at+k] += f.logPrior[k]
		}
		softmax(f.logits[at:][:f.Classes], f.bias.values, f.logP[at:][:f.Classes], f.p[at:][:f.Classes])
	}
}

// softmax writes the probabilities of logits + bias and their logarithms. Unlike [vector.Softmax], it gives the same bits on every processor.
func softmax(logits, bias []float32, logP, p []float64) {
	for k, v := range logits {
		logP[k] = float64(v) + float64(bias[k])
	}
	top, sum := logP[vector.Argmax(logP)], 0.0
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

// frequencies returns the predicted class frequencies of the unlabelled images, with add-one smoothing.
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

// prior holds the expected class frequencies. The zero value means no prior.
type prior struct {
	logs   []float64 // up to a constant
	weight float64
}

// learnPrior shrinks the log frequencies towards their mean m, giving m + d a for deviations a. A classifier with few labels miscounts by about a fifth, so
// deviations of that size count as noise (d = 0, a uniform prior) and much larger ones as real (d = 1).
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
	return prior{a, diversity * (1 - float64(d*(1-counted)))}
}

// descend takes a gradient step from the last prediction. Without a prior it omits the mutual information.
func (f *fit) descend(prior prior) {
	excess := f.frequencies() // becomes log(frequency / prior)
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
	f.update(gradient, biases)
}

// update takes a step, given the gradients of the sample's logits and their sums by class.
func (f *fit) update(gradient []float32, biases []float64) {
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

// head folds the standardisation into the weights, so that they apply to raw features.
func (f *fit) head() *Head {
	defer f.ws.Join()
	h := &Head{Weights: make([]float32, len(f.weights.values))}
	for k, b := range f.bias.values {
		bias := float64(b)
		for j, mean := range f.mean {
			w := float64(float64(f.weights.values[k*f.Width+j]) * f.scale[j])
			h.Weights[k*f.Width+j], bias = float32(w), bias-float64(w*mean)
		}
		h.Bias = append(h.Bias, float32(bias))
	}
	return h
}

// Logits calls visit with the logits of each row, under the rules of [vector.Rows.Products].
func (h *Head) Logits(rows vector.Rows, threads int, visit func(i int, logits []float32)) {
	rows.Products(h.Weights, threads, func(i int, logits []float32) {
		for k, bias := range h.Bias {
			logits[k] += bias
		}
		visit(i, logits)
	})
}

// answer fills in Answers.
func (h *Head) answer(problem Problem, unrelated []bool) error {
	classes := problem.Classes
	h.Answers = make([]float32, len(problem.Labels)*classes)
	err := problem.batches(func(first int, rows vector.Rows) {
		rows.Products(h.Weights, problem.Threads, func(i int, products []float32) { copy(h.Answers[(first+i)*classes:], products) })
	})
	if err != nil {
		return err
	}
	p, logP := make([]float64, classes), make([]float64, classes)
	for image, label := range problem.Labels {
		answer := h.Answers[image*classes:][:classes]
		softmax(answer, h.Bias, logP, p)
		for k, v := range p {
			if label >= 0 {
				v = float64((1 - trust) * v)
			}
			if k == label {
				v += trust
			}
			answer[k] = float32(v)
			if unrelated[image] {
				answer[k] = 1 / float32(classes)
			}
		}
	}
	return nil
}
