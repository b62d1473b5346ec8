package student

import (
	"context"
	"errors"

	"pupil/internal/featurecache"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/worker/setup"
)

// errUncached takes the place of a result that a stream was told not to compute.
var errUncached = errors.New("the image is not in the feature cache")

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
			if x == nil || d == nil || x.teacher.cached(ctx, x.stream()).Empty() {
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
	if err := x.store.Refresh(ctx); err != nil {
		return 0, err
	}
	var missing []int
	for image, key := range x.keys {
		if !x.store.Has(key) {
			missing = append(missing, image)
		}
	}
	if len(missing) == 0 {
		return 0, nil
	}
	done := 0
	x.cachedOnly = true
	err = x.compute(ctx, missing, func(_ int, r Result) error {
		if done++; r.Cached {
			copied++
		}
		progress(done, len(missing))
		return nil
	})
	return copied, err
}
