package evaluate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image/jpeg"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/data/images"
	"pupil/internal/data/site"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/drift"
	"pupil/internal/model"
	"pupil/internal/net/novelty"
	"pupil/internal/teach"
)

// keepSites fits the final student's reference to its training images at home and at each site, with or without labels.
func (e *evaluation) keepSites(ctx context.Context, final *model.Model) error {
	if e.Run == nil {
		return nil
	}
	c, err := final.Present(ctx)
	if err != nil || c == nil {
		return err
	}
	reference, err := e.siteReference(ctx, &model.Predictor{Model: final, Classifier: c})
	if err != nil {
		return fmt.Errorf("compute the training images' features: %w", err)
	}
	if len(final.Config.Classes) > 0 && !e.fitted { // any head is then the user's
		c.Head = nil
	}
	return final.SaveSites(ctx, reference, c.Head)
}

// siteReference fits a reference to a network's features. It is nil if the images are too few.
func (e *evaluation) siteReference(ctx context.Context, p *model.Predictor) (*drift.Reference, error) {
	names := e.job.Spec.Dataset.SiteNames()
	numbers, err := site.Numbers(ctx, e.job.Data, names)
	if err != nil {
		return nil, err
	}
	var sites []vector.Rows
	for _, members := range subset.ByClass(numbers, 1+len(names)) {
		rows, err := e.siteFeatures(ctx, p, members)
		if err != nil {
			return nil, err
		}
		sites = append(sites, rows)
	}
	return e.tolerateReduction(ctx, p, drift.Fit(sites...))
}

// tolerateReduction keeps large photographs from counting as another site than their own packed copies, which are a little softer. It learns the
// direction of that change by softening some of the copies once more. The reference may be nil.
func (e *evaluation) tolerateReduction(ctx context.Context, p *model.Predictor, r *drift.Reference) (*drift.Reference, error) {
	const sample = 32
	originals, err := e.job.Data.Originals(ctx)
	if r == nil || len(originals) == 0 || err != nil {
		return r, err
	}
	numbers, both := subset.Spread(subset.All(e.job.Data.Count()), sample), [2]model.Features{}
	set := images.FromFunc(2*len(numbers), func(i int) ([]byte, error) {
		_, data, err := e.job.Data.Sample(ctx, numbers[i/2])
		if i%2 == 1 && err == nil {
			data = soften(data)
		}
		return data, err
	})
	c, seen := e.counting(set.Count, "training images"), 0
	c.SkipBroken = true
	err = p.Results(ctx, set, c).Each(func(result model.Result) error {
		if seen++; result.Broken == nil {
			both[(seen-1)%2].Width = len(result.Pooled)
			both[(seen-1)%2].Add(result)
		}
		return nil
	})
	if err != nil || len(both[0].Labels) == 0 || len(both[1].Labels) != len(both[0].Labels) {
		return r, err
	}
	return r.Tolerating(both[0].Rows(), both[1].Rows()), nil
}

// soften enlarges an image and reduces it again as packing does. One that it cannot decode stays as it is.
func soften(data []byte) []byte {
	m, err := augment.Decode(data, 3)
	var large bytes.Buffer
	if err != nil || jpeg.Encode(&large, m.Drawn(2*m.Width, 2*m.Height), &jpeg.Options{Quality: 100}) != nil {
		return data
	}
	return augment.Smaller(large.Bytes(), min(m.Width, m.Height))
}

// siteFeatures returns a student's features of a sample of some training images. It takes those of the novelty detector where they suffice.
func (e *evaluation) siteFeatures(ctx context.Context, p *model.Predictor, numbers []int) (vector.Rows, error) {
	const wanted = 300
	sums, err := e.job.Data.Sums(ctx)
	if err != nil || len(numbers) < drift.LeastTraining {
		return vector.Rows{}, err
	}
	f, here := e.familiarTo[p.Model], map[string]bool{}
	for _, i := range numbers {
		here[sums[i]] = true
	}
	if f = f.Pick(subset.Where(len(f.Sums), func(i int) bool { return here[f.Sums[i]] })); 2*len(f.Labels) >= min(wanted, len(numbers)) {
		return sampleRows(f), nil
	}
	numbers, f = subset.Spread(numbers, wanted), model.Features{Width: p.Model.FeatureWidth()}
	c, featureless := e.counting(len(numbers), "training images"), errors.New("an integer network with a decoder has no pooled features")
	c.SkipBroken = true
	p.Model.KeepMaps(nil)
	err = p.Results(ctx, images.FromNumbers(e.job.Data, numbers), c).Each(func(r model.Result) error {
		if r.Broken == nil && len(r.Pooled) == 0 {
			return featureless
		} else if r.Broken == nil {
			f.Add(r)
		}
		return nil
	})
	if errors.Is(err, featureless) {
		return vector.Rows{}, nil
	}
	return sampleRows(f), err
}

// sampleRows is as many of the features as a reference needs.
func sampleRows(f model.Features) vector.Rows {
	return f.Rows().Pick(subset.Spread(subset.All(len(f.Labels)), novelty.MostImages))
}

// keepTeacherSites gives a delivered teacher a reference, in which all sites share their clusters.
func (c *contest) keepTeacherSites(ctx context.Context, delivered *model.Model, h *model.Head) error {
	a, err := teach.AnswersOf(ctx, c.job, c.extraction(ctx))
	if err != nil {
		return err
	}
	l, err := c.lessons(ctx, a)
	if err != nil {
		return err
	}
	return delivered.SaveSites(ctx, drift.Fit(sampleRows(l.Features)), h)
}
