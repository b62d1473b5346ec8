package teach

import (
	"context"
	"slices"

	"pupil/internal/data/site"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/model"
)

// This file holds what the teacher does differently for a job with dataset.sites.

// siteTerm returns the term by which a job's head learns from the images of a site.
func siteTerm(head job.Head) fewshot.Term {
	if head.Clusters {
		return fewshot.LearntPrior
	}
	return fewshot.LaggingPrior
}

// trialImages adds a sample of each site's unlabelled images to the labelled ones, in turns, so that a trial which runs out of time has seen both. Only a
// head for classes adapts to a site.
func (x *Extractor) trialImages(labelled, unlabelled []int) (images []int) {
	if x.targets != nil {
		return labelled
	}
	sample := site.Sample(unlabelled, x.sites, site.TrialImages(len(x.data.Manifest().Classes), len(x.job.Spec.Dataset.SiteNames())))
	for i, image := range labelled {
		images = append(append(images, image), sample[i*len(sample)/len(labelled):(i+1)*len(sample)/len(labelled)]...)
	}
	return images
}

// trySites adapts a head to each site's sample, and then leaves the trial only its labelled images.
func (t *Trial) trySites(ctx context.Context) error {
	p := t.problem(ctx)
	sites := p.Adaptable()
	if len(sites) > 0 {
		if err := t.hint(ctx, &p); err != nil {
			return err
		}
		if err := t.calibrate(ctx, &p); err != nil {
			return err
		}
	}
	for _, number := range sites {
		a, err := fewshot.Adapt(ctx, p, number)
		if err != nil {
			return err
		}
		t.Sites = append(t.Sites, t.from.siteLook(a))
	}
	t.numbers = slices.DeleteFunc(t.numbers, func(image int) bool { return t.from.labels[image] < 0 })
	return nil
}

func (x *Extractor) siteLook(a *fewshot.Adapted) wire.SiteLook {
	return wire.SiteLook{Site: x.job.Spec.Dataset.SiteNames()[a.Site-1], Images: len(a.Images), Coherence: a.Coherence, Classes: a.Counts}
}

// AnswerHeldOut writes a head's probabilities for the images of the job's refit that have no label into answers [images, classes].
func (x *Extractor) AnswerHeldOut(ctx context.Context, head *model.Head, answers []float32) error {
	var numbers []int
	var features []float32
	for from := x; from != nil; from = from.second {
		held, err := from.over(ctx, x.job.Refit.Data)
		if err != nil {
			return err
		}
		if numbers, err = held.all(ctx); err != nil {
			return err
		}
		numbers = slices.DeleteFunc(slices.Clone(numbers), func(image int) bool { return held.labels[image] >= 0 })
		rows, err := held.features(ctx, numbers)
		if err != nil {
			return err
		}
		features = SideBySide(features, rows, len(numbers))
	}
	for i, image := range numbers {
		copy(answers[image*len(head.Classes):], vector.Convert[float32](portableSoftmax(head.Logits(features[i*head.Width:][:head.Width]))))
	}
	return nil
}
