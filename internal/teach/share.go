package teach

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/job/setup"
	"pupil/internal/learn/featurecache"
	"pupil/internal/model"
	"pupil/storage"
)

// ShareFeatures copies the teachers' features of a job's images from a cache into a store that lacks them, so that workers need not compute them. It
// computes none itself, and returns how many it has copied.
func ShareFeatures(ctx context.Context, j *setup.Job, cache *featurecache.Cache, store storage.Bucket, progress func(done, total int)) (copied int, err error) {
	first, err := newExtractor(ctx, j, 1, cache, store)
	if err != nil {
		return 0, err
	}
	test, err := j.OpenTest(ctx)
	if err != nil {
		return 0, err
	}
	for _, x := range []*Extractor{first, first.second} {
		for _, d := range []*dataset.Dataset{j.Data, test} {
			if x == nil || d == nil || x.teacher.OpenCache(ctx, x.stream()).Empty() {
				continue
			}
			n, err := x.share(ctx, d, progress)
			if copied += n; err != nil {
				return copied, err
			}
		}
	}
	return copied, nil
}

func (x *Extractor) share(ctx context.Context, d *dataset.Dataset, progress func(done, total int)) (copied int, err error) {
	if err := x.open(ctx, d); err != nil {
		return 0, err
	}
	missing, err := x.store.Missing(ctx, subset.All(d.Count()))
	if err != nil {
		return 0, err
	}
	done := 0
	x.cachedOnly = true
	err = x.compute(ctx, missing, func(_ int, r model.Result) error {
		if done++; r.Cached {
			copied++
		}
		progress(done, len(missing))
		return nil
	})
	return copied, err
}
