package student

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/site"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/drift"
	"pupil/internal/novelty"
	"pupil/storage/dataset"
	"pupil/storage/safetensors"
	"pupil/worker/student/images"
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
	if len(final.Config.Classes) > 0 && !e.fitted { // any head is then the user's
		c.head = nil
	}
	return final.saveSites(ctx, drift.Fit(sites...), c.head)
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
