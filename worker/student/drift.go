package student

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image/jpeg"
	"maps"
	"slices"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/data/site"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/drift"
	"pupil/internal/net/novelty"
	"pupil/storage/safetensors"
)

// This file gives a model the reference by which it notices images from another site.

// openSites gives a classifier the model's reference. A head that was fitted later gets none, since its images may be from anywhere.
func (m *Model) openSites(ctx context.Context, c *Classifier) error {
	return m.readStored(ctx, drift.File, maxHeadBytes, "remove it, or "+evalAgain, func(data []byte) error {
		f, err := safetensors.Decode(data)
		if err == nil && f.Metadata["student"] == m.Digest && (c.Own() || f.Metadata["head"] == c.head.origin()) {
			c.Sites, err = drift.Get(f, m.Network.Features())
		}
		return err
	})
}

// saveSites stores a reference for the network's own classifier and for a head. Both arguments may be nil.
func (m *Model) saveSites(ctx context.Context, r *drift.Reference, h *Head) error {
	if r == nil {
		return nil
	}
	metadata := map[string]string{"kind": "pupil sites", "student": m.Digest, "head": h.origin()}
	return safetensors.Put(ctx, m.Folder, drift.File, &safetensors.File{Metadata: metadata, Tensors: r.Tensors()})
}

// origin identifies a head by the images that it was fitted to, which a new calibration does not change. It is "" for nil.
func (h *Head) origin() string {
	if h == nil {
		return ""
	}
	return dataset.Sum(fmt.Append(nil, slices.Sorted(maps.Keys(h.Fitted))))
}

// keepSites fits the final student's reference to its training images at home and at each site, with or without labels.
func (e *evaluation) keepSites(ctx context.Context, final *Model) error {
	if e.Run == nil {
		return nil
	}
	c, err := final.Present(ctx)
	if err != nil || c == nil {
		return err
	}
	names := e.job.Spec.Dataset.SiteNames()
	numbers, err := site.Numbers(ctx, e.job.Data, names)
	if err != nil {
		return err
	}
	var sites []vector.Rows
	for _, members := range subset.ByClass(numbers, 1+len(names)) {
		rows, err := e.siteFeatures(ctx, &Predictor{Model: final, Classifier: c}, members)
		if err != nil {
			return fmt.Errorf("compute the training images' features: %w", err)
		}
		sites = append(sites, rows)
	}
	reference, err := e.tolerateReduction(ctx, &Predictor{Model: final, Classifier: c}, drift.Fit(sites...))
	if err != nil {
		return fmt.Errorf("compute the training images' features: %w", err)
	}
	if len(final.Config.Classes) > 0 && !e.fitted { // any head is then the user's
		c.head = nil
	}
	return final.saveSites(ctx, reference, c.head)
}

// tolerateReduction keeps large photographs from counting as another site than their own packed copies, which are a little softer. It learns the
// direction of that change by softening some of the copies once more. The reference may be nil.
func (e *evaluation) tolerateReduction(ctx context.Context, p *Predictor, r *drift.Reference) (*drift.Reference, error) {
	const sample = 32
	originals, err := e.job.Data.Originals(ctx)
	if r == nil || len(originals) == 0 || err != nil {
		return r, err
	}
	numbers, both := subset.Spread(subset.All(e.job.Data.Count()), sample), [2]Features{}
	set := images.FromFunc(2*len(numbers), func(i int) ([]byte, error) {
		_, data, err := e.job.Data.Sample(ctx, numbers[i/2])
		if i%2 == 1 && err == nil {
			data = soften(data)
		}
		return data, err
	})
	c, seen := e.counting(set.Count, "training images"), 0
	c.SkipBroken = true
	err = p.Results(ctx, set, c).Each(func(result Result) error {
		if seen++; result.Broken == nil {
			both[(seen-1)%2].Width = len(result.Pooled)
			both[(seen-1)%2].Add(result)
		}
		return nil
	})
	if err != nil || len(both[0].Labels) == 0 || len(both[1].Labels) != len(both[0].Labels) {
		return r, err
	}
	return r.Tolerating(both[0].rows(), both[1].rows()), nil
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
func (e *evaluation) siteFeatures(ctx context.Context, p *Predictor, numbers []int) (vector.Rows, error) {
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
		return f.sample(), nil
	}
	numbers, f = subset.Spread(numbers, wanted), Features{Width: p.Model.features()}
	c, featureless := e.counting(len(numbers), "training images"), errors.New("an integer network with a decoder has no pooled features")
	c.SkipBroken, p.Model.maps = true, nil
	err = p.Results(ctx, images.FromNumbers(e.job.Data, numbers), c).Each(func(r Result) error {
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
	return f.sample(), err
}

// sample is as many of the features as a reference needs.
func (f Features) sample() vector.Rows {
	return f.rows().Pick(subset.Spread(subset.All(len(f.Labels)), novelty.MostImages))
}

// keepTeacherSites gives a delivered teacher a reference, in which all sites share their clusters.
func (c *contest) keepTeacherSites(ctx context.Context, delivered *Model, h *Head) error {
	a, err := AnswersOf(ctx, c.job, c.extraction(ctx))
	if err != nil {
		return err
	}
	l, err := c.lessons(ctx, a)
	if err != nil {
		return err
	}
	return delivered.saveSites(ctx, drift.Fit(l.sample()), h)
}
