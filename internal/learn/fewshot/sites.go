package fewshot

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/site"
	"pupil/internal/kernel/vector"
)

// This file fits a head to images from several sites.

// away reports whether an image is from a site.
func (p *Problem) away(image int) bool { return p.Sites != nil && p.Sites[image] != site.Home }

// Adaptable lists the sites that have unlabelled images. It lists none unless every class has a label, since a head is carried to a site from its labels.
func (p *Problem) Adaptable() (sites []int) {
	if p.Sites == nil || slices.ContainsFunc(subset.ByClass(p.Labels, p.Classes), func(members []int) bool { return len(members) == 0 }) {
		return nil
	}
	for image, number := range p.Sites {
		if p.away(image) && p.Labels[image] < 0 && !slices.Contains(sites, number) {
			sites = append(sites, number)
		}
	}
	slices.Sort(sites)
	return sites
}

// fitSites is Fit for a problem with sites. The images from home get their answers as if there were no others, and those of each site from its own head.
func fitSites(ctx context.Context, p Problem) (*Head, error) {
	answers, strays := make([]float32, len(p.Labels)*p.Classes), make([]bool, len(p.Labels))
	take := func(h *Head, images []int) {
		for i, image := range images {
			copy(answers[image*p.Classes:], h.Answers[i*p.Classes:][:p.Classes])
			strays[image] = h.Strays[i]
		}
	}
	images := subset.Where(len(p.Labels), func(image int) bool { return p.Labels[image] >= 0 || !p.away(image) })
	home, err := Fit(ctx, p.only(images))
	if err != nil {
		return nil, err
	}
	take(home, images)
	var sites []*Adapted
	for _, number := range p.Adaptable() {
		a, err := Adapt(ctx, p, number)
		if err != nil {
			return nil, err
		}
		take(&a.Head, a.Images)
		sites = append(sites, a)
	}
	p.Hints = vector.Convert[float64](answers)
	h, err := Imitate(ctx, p, strays)
	if err == nil {
		h.Answers, h.Strays, h.Far, h.Coherence, h.Sites = answers, strays, home.Far, home.Coherence, sites
	}
	return h, err
}

// Imitate fits the Weights and Bias of one head to a problem's labels and Hints, without the images that are marked in skipped, which may be nil. Features
// tell the sites apart, so this head takes in the centre and the prior of each, and need not be told where an image is from.
func Imitate(ctx context.Context, p Problem, skipped []bool) (*Head, error) {
	f, err := newFit(p, skipped)
	if err != nil {
		return nil, err
	}
	defer f.ws.Join()
	f.hinted = 1
	f.startAtCentroids()
	for range opening + adapting {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		f.predict()
		f.descend(prior{})
	}
	return f.head(), nil
}
