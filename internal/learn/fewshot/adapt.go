package fewshot

import (
	"context"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/base/subset"
	"pupil/internal/data/site"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/neighbour"
)

// This file carries a head from the labelled images to the unlabelled ones of one site. docs/loss.md has the trials.

const (
	adapting   = 180  // steps with the site's images, after the opening
	siteSample = 4096 // limit on its images in the fit, and on the labelled ones
	lopsided   = 0.1  // of coherence that centring may cost; it tears the clusters apart where a site has only a few of the classes
	healed     = 0.02 // and what it may still cost once the term has been learned
	few        = 0.5  // the share of the classes from whose loss a site has only a few
)

// Term is what a head learns from a site's unlabelled images. New jobs use LearntPrior, and those without teacher.head.clusters
// LaggingPrior. The others are for comparison.
type Term int

// The terms.
const (
	LaggingPrior Term = iota // the prior mutual information of neighbours, whose prior follows the joint slowly
	LearntPrior              // the same with a prior that keeps up, after which the classes are checked against the clusters
	UniformPrior             // the same with a prior that stays uniform
	TIM                      // as for the unlabelled images from home
	NoTerm
)

// current reports whether the term's classes learn at their own pace, and are checked against the clusters.
func (t Term) current() bool { return t == LearntPrior || t == UniformPrior }

// Adapted is the head of one site, for the features as they are there. Its Answers and Strays are those of the Images, and its Coherence is that from
// before it has learned from them.
type Adapted struct {
	Head
	Site   int   // its number
	Images []int // the site's unlabelled ones

	Counts      []int     // of the Images that have got each class
	Frequencies []float64 // of the classes, as the prior has learned them; nil: the fit had no prior
}

// Adapt fits a head for one of the problem's Adaptable sites. The site's features are moved so that their centre is that of the labelled images. The head
// then learns the labels, the names of the classes if there are any, and the problem's Term.
func Adapt(ctx context.Context, p Problem, site int) (*Adapted, error) {
	images := subset.Where(len(p.Labels), func(image int) bool { return p.Labels[image] >= 0 || p.Sites[image] == site })
	part := p.only(images)
	part.Sample, part.Balance = siteSample, 0
	f, err := fitSite(ctx, part, site)
	if err != nil {
		return nil, err
	}
	a := &Adapted{Site: site, Frequencies: f.frequenciesThere}
	a.Head, a.Images = *f.siteHead(), slices.DeleteFunc(images, func(image int) bool { return p.Labels[image] >= 0 })
	a.Coherence, a.Strays, part = f.coherence, make([]bool, len(a.Images)), p.only(a.Images)
	if err := a.answer(part, a.Strays); err != nil {
		return nil, err
	}
	if err := a.markStrays(part, f.doubtful); err != nil {
		return nil, err
	}
	a.Counts = make([]int, p.Classes)
	for image, stray := range a.Strays {
		if !stray {
			a.Counts[max(0, vector.Argmax(a.Answers[image*p.Classes:][:p.Classes]))]++
		}
	}
	return a, nil
}

// fitSite fits a head with the site's features centred, unless the site turns out to have only a few of the classes. Centring would spread those over all.
func fitSite(ctx context.Context, p Problem, number int) (*siteFit, error) {
	f, err := openSite(ctx, p, number, true)
	if err != nil {
		return nil, err
	}
	defer f.ws.Join()
	plain, err := openSite(ctx, p, number, false)
	if err != nil {
		return nil, err
	}
	defer plain.ws.Join()
	torn := f.coherence < 1-lopsided && (f.near == nil || plain.coherence > f.coherence+lopsided)
	if torn {
		// Merging two classes raises the coherence too, so that alone does not show that the site has few.
		if err := plain.settle(ctx); err != nil || !p.Term.current() || f.near == nil || plain.sparse() {
			return plain, err
		}
	}
	if err := f.settle(ctx); err != nil || !p.Term.current() || !torn && !f.sparse() {
		return f, err
	}
	if !torn {
		if err := plain.settle(ctx); err != nil {
			return nil, err
		}
	} else if !f.sparse() && f.settled() > plain.settled()-healed {
		return f, nil
	}
	if plain.clustering().agreement() > f.clustering().agreement() {
		return plain, nil
	}
	return f, nil
}

// settled is the coherence of the last prediction.
func (f *siteFit) settled() float64 {
	classes := f.classes()
	return coherence(f.near, func(at int) int { return classes[at] })
}

// sparse reports whether the last prediction gives the site only a few of the classes.
func (f *siteFit) sparse() bool { return site.Lost(f.counts()) >= few }

// settle learns the term, and learns again if the classes that it has found contradict the clusters.
func (f *siteFit) settle(ctx context.Context) error {
	if err := f.learn(ctx); err != nil || f.frequenciesThere == nil || !f.Term.current() {
		return err
	}
	c := f.clustering()
	if !c.mend() {
		return nil
	}
	f.follow(c.classes)
	f.doubtful = c.doubtful
	return f.learn(ctx)
}

// classes returns the likeliest class of each of the site's images, by the last prediction.
func (f *siteFit) classes() (classes []int) {
	for _, i := range f.rows {
		classes = append(classes, max(0, vector.Argmax(f.p[i*f.Classes:][:f.Classes])))
	}
	return classes
}

func (f *siteFit) counts() []int { return sizes(subset.ByClass(f.classes(), f.Classes)) }

// siteFit is a fit to labelled images, and to the unlabelled ones of one site.
type siteFit struct {
	*fit
	shift     []float32        // is added to the site's features
	rows      []int            // of its unlabelled images, in the sample
	near      []neighbour.List // of each of those, among them; nil: they are too few
	coherence float64

	frequenciesThere []float64 // as the prior has learned them; nil: the fit has no prior
	doubtful         []int     // as in a clustering

	labelPrior, sitePrior []float64 // log frequencies, which are added to the logits so that the weights hold only the evidence
}

// openSite fits a head to the labels, with the site's features centred or as they are. The second is for a site with only a few of the classes. There the
// prior lags, so that these swallow the others.
func openSite(ctx context.Context, p Problem, site int, centred bool) (f *siteFit, err error) {
	if !centred && p.Term == LearntPrior {
		p.Term = LaggingPrior
	}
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
	if p.Term.current() { // a class with few images has small gradients, and would otherwise fall behind its neighbours
		f.weights.squares, f.bias.squares = make([]float64, p.Classes), make([]float64, p.Classes)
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

// follow gives the site's images classes as their targets.
func (f *siteFit) follow(classes []int) {
	f.refined, f.hinted = make([]float32, len(f.p)), 1
	for at, class := range classes {
		f.refined[f.rows[at]*f.Classes+class] = 1
	}
}

// guess returns the likeliest class of one of the site's images.
func (f *siteFit) guess(at int) int {
	if f.refined != nil {
		return vector.Argmax(f.refined[f.rows[at]*f.Classes:][:f.Classes])
	}
	return vector.Argmax(f.p[f.rows[at]*f.Classes:][:f.Classes])
}

// learn takes the steps with the site's images.
func (f *siteFit) learn(ctx context.Context) (err error) {
	term := f.Term
	var mutual *neighbourTerm
	if term <= UniformPrior && f.near != nil && f.Information > 0 && f.Classes <= mostJointClasses {
		if mutual, err = newNeighbourTerm(f); err != nil {
			return err
		}
	}
	var tim prior
	for step := 0; step < adapting && (term == TIM || mutual != nil || f.refined != nil); step++ {
		if err := ctx.Err(); err != nil {
			return err
		}
		if f.predict(); term == TIM && step%steps == 0 {
			tim = learnPrior(f.frequencies())
		}
		if mutual == nil {
			f.descend(tim)
		} else if err := mutual.descend(); err != nil {
			return err
		}
	}
	f.frequenciesThere = nil
	for k := 0; mutual != nil && k < f.Classes; k++ {
		f.frequenciesThere = append(f.frequenciesThere, elementary.Exp(f.sitePrior[k]))
	}
	return nil
}

// siteHead folds the site's centre and prior into the bias.
func (f *siteFit) siteHead() *Head {
	h := f.head()
	for k, log := range f.sitePrior {
		h.Bias[k] += float32(log + vector.Dot(f.shift, h.Weights[k*f.Width:][:f.Width]))
	}
	return h
}
