package fewshot

import (
	"context"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/base/subset"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/neighbour"
)

// This file carries a head from the labelled images to the unlabelled ones of one site. docs/loss.md has the trials.

const (
	adapting   = 180  // steps with the site's images, after the opening
	siteSample = 4096 // limit on its images in the fit, and on the labelled ones
	lopsided   = 0.1  // of coherence that centring may cost; it tears the clusters apart where a site has only a few of the classes

	strayDistance = 3   // times the median image's distance from its class; under 1% of a site's own images are further
	nearEnough    = 0.2 // a distance that makes no stray, even where most images are near copies of each other
)

// Term is what a head learns from a site's unlabelled images. Jobs use LearntPrior, and the others are for comparison.
type Term int

// The terms.
const (
	LearntPrior  Term = iota // the prior mutual information of neighbours, whose prior learns the site's frequencies
	UniformPrior             // the same with a prior that stays uniform
	TIM                      // as for the unlabelled images from home
	NoTerm
)

// Adapted is the head of one site, for the features as they are there. Its Answers and Strays are those of the Images, and its Coherence is that from
// before it has learned from them.
type Adapted struct {
	Head
	Site   int   // its number
	Images []int // the site's unlabelled ones

	Frequencies []float64 // of the classes, as the prior has learned them; nil: the fit had no prior
}

// Adapt fits a head for one of the problem's Adaptable sites. The site's features are moved so that their centre is that of the labelled images. The head
// then learns the labels, the names of the classes if there are any, and a term.
func Adapt(ctx context.Context, p Problem, site int, term Term) (*Adapted, error) {
	images := subset.Where(len(p.Labels), func(image int) bool { return p.Labels[image] >= 0 || p.Sites[image] == site })
	part := p.only(images)
	part.Sample, part.Balance = siteSample, 0
	f, err := openSite(ctx, part, site, true)
	if err != nil {
		return nil, err
	}
	defer f.ws.Join()
	if f.coherence < 1-lopsided {
		plain, err := openSite(ctx, part, site, false)
		if err != nil {
			return nil, err
		}
		defer plain.ws.Join()
		if f.near == nil || plain.coherence > f.coherence+lopsided {
			f = plain
		}
	}
	a := &Adapted{Site: site}
	if a.Frequencies, err = f.learn(ctx, term); err != nil {
		return nil, err
	}
	a.Head, a.Images = *f.siteHead(), slices.DeleteFunc(images, func(image int) bool { return p.Labels[image] >= 0 })
	a.Coherence, a.Strays, part = f.coherence, make([]bool, len(a.Images)), p.only(a.Images)
	if err := a.answer(part, a.Strays); err != nil {
		return nil, err
	}
	return a, a.markStrays(part)
}

// siteFit is a fit to labelled images, and to the unlabelled ones of one site.
type siteFit struct {
	*fit
	shift     []float32        // is added to the site's features
	rows      []int            // of its unlabelled images, in the sample
	near      []neighbour.List // of each of those, among them; nil: they are too few
	coherence float64

	labelPrior, sitePrior []float64 // log frequencies, which are added to the logits so that the weights hold only the evidence
}

// openSite fits a head to the labels, with the site's features centred or as they are.
func openSite(ctx context.Context, p Problem, site int, centred bool) (f *siteFit, err error) {
	f = &siteFit{shift: make([]float32, p.Width), sitePrior: make([]float64, p.Classes)}
	if centred {
		if f.shift, err = offset(p, site); err != nil {
			return nil, err
		}
	}
	moved := p
	moved.Read = func(images []int) ([]float32, error) {
		rows, err := p.read(images)
		for i := 0; err == nil && i < len(rows); i++ {
			if p.Sites[images[i/p.Width]] == site {
				rows[i] += f.shift[i%p.Width]
			}
		}
		return rows, err
	}
	moved.Hints = nil // unrefined names would outweigh the labels
	if f.fit, err = newFit(moved, nil); err != nil {
		return nil, err
	}
	labels := subset.Pick(p.Labels, f.sample)
	f.rows = subset.Where(len(labels), func(i int) bool { return labels[i] < 0 })
	for _, members := range subset.ByClass(labels, p.Classes) {
		f.labelPrior = append(f.labelPrior, elementary.Log(float64(len(members))))
	}
	f.startAtCentroids()
	for range opening {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		f.predict()
		f.descend(prior{})
	}
	f.predict()
	f.readNames()
	f.near, err = neighbourhood(ctx, vector.Flat(f.x, f.Width).Pick(f.rows), f.Classes, f.Threads)
	f.coherence = coherence(f.near, f.guess)
	return f, err
}

// offset returns the mean features of the labelled images from elsewhere, less those of a site's images.
func offset(p Problem, site int) ([]float32, error) {
	var means [2][]float32
	for i, there := range []bool{false, true} {
		images := subset.Where(len(p.Labels), func(image int) bool { return (p.Sites[image] == site) == there })
		if len(images) == 0 { // all labels are from the site
			return make([]float32, p.Width), nil
		}
		rows, err := p.read(subset.Spread(images, siteSample))
		if err != nil {
			return nil, err
		}
		means[i] = vector.Flat(rows, p.Width).Mean()
	}
	for j, v := range means[1] {
		means[0][j] -= v
	}
	return means[0], nil
}

// predict is that of a fit, with each image's prior.
func (f *siteFit) predict() {
	kernel.Gemm(false, true, len(f.sample), f.Classes, f.Width, f.x, f.Width, f.weights.values, f.Width, false, f.logits, f.Classes, &f.ws)
	for i, image := range f.sample {
		prior, at := f.labelPrior, i*f.Classes
		if f.Labels[image] < 0 {
			prior = f.sitePrior
		}
		for k, log := range prior {
			f.logits[at+k] += float32(log)
		}
		softmax(f.logits[at:][:f.Classes], f.bias.values, f.logP[at:][:f.Classes], f.p[at:][:f.Classes])
	}
}

// readNames gives the site's images targets: the last prediction together with the scores of the classes' names, which hold at any site.
func (f *siteFit) readNames() {
	if f.Names == nil {
		return
	}
	f.refined = make([]float32, len(f.p))
	logits, logP, p := make([]float32, f.Classes), make([]float64, f.Classes), make([]float64, f.Classes)
	for _, i := range f.rows {
		for k, score := range f.Names.Scores[f.sample[i]*f.Classes:][:f.Classes] {
			logits[k] = float32(nameWeight * score)
		}
		softmax(logits, vector.Convert[float32](f.logP[i*f.Classes:][:f.Classes]), logP, p)
		copy(f.refined[i*f.Classes:], vector.Convert[float32](p))
	}
}

// guess returns the likeliest class of one of the site's images.
func (f *siteFit) guess(at int) int {
	if f.refined != nil {
		return vector.Argmax(f.refined[f.rows[at]*f.Classes:][:f.Classes])
	}
	return vector.Argmax(f.p[f.rows[at]*f.Classes:][:f.Classes])
}

// learn takes the steps with the site's images, and returns the frequencies of the classes there, if the term has a prior.
func (f *siteFit) learn(ctx context.Context, term Term) (frequencies []float64, err error) {
	var mutual *neighbourTerm
	if term <= UniformPrior && f.near != nil && f.Information > 0 && f.Classes <= mostJointClasses {
		if mutual, err = newNeighbourTerm(f, term == LearntPrior); err != nil {
			return nil, err
		}
	}
	var tim prior
	for step := 0; step < adapting && (term == TIM || mutual != nil || f.refined != nil); step++ {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if f.predict(); term == TIM && step%steps == 0 {
			tim = learnPrior(f.frequencies())
		}
		if mutual == nil {
			f.descend(tim)
		} else if err := mutual.descend(); err != nil {
			return nil, err
		}
	}
	for k := 0; mutual != nil && k < f.Classes; k++ {
		frequencies = append(frequencies, elementary.Exp(f.sitePrior[k]))
	}
	return frequencies, nil
}

// siteHead folds the site's centre and prior into the bias.
func (f *siteFit) siteHead() *Head {
	h := f.head()
	for k, log := range f.sitePrior {
		h.Bias[k] += float32(log + vector.Dot(f.shift, h.Weights[k*f.Width:][:f.Width]))
	}
	return h
}

// markStrays finds the images that are much further from every class than most, by cosine distance to the site's own centroids, and evens out their answers.
func (a *Adapted) markStrays(p Problem) error {
	centroids, distances := make([]float32, p.Classes*p.Width), make([]float32, len(p.Labels))
	answer := func(image int) []float32 { return a.Answers[image*p.Classes:][:p.Classes] }
	err := p.batches(func(first int, rows vector.Rows) {
		for i, row := range rows.Map(vector.Normalise).All {
			centroid := centroids[max(0, vector.Argmax(answer(first+i)))*p.Width:]
			for j, v := range row {
				centroid[j] += v
			}
		}
	})
	if err != nil {
		return err
	}
	for centroid := range slices.Chunk(centroids, p.Width) {
		vector.Normalise(centroid)
	}
	err = p.batches(func(first int, rows vector.Rows) {
		rows.Map(vector.Normalise).Products(centroids, p.Threads, func(i int, cosines []float32) { distances[first+i] = 1 - slices.Max(cosines) })
	})
	limit := max(strayDistance*vector.Median(distances), nearEnough)
	for image, distance := range distances {
		if a.Strays[image] = distance > limit; a.Strays[image] {
			copy(answer(image), slices.Repeat([]float32{1 / float32(p.Classes)}, p.Classes))
		}
	}
	return err
}
