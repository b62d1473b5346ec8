package extract

import (
	"context"

	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/teach"
	"pupil/storage"
)

// Share copies the features that the user's cache has of a job's images into a store, and returns their number.
func Share(ctx context.Context, spec *job.Spec, store storage.Bucket, progress func(done, total int)) (int, error) {
	cache, err := userCache()
	if cache == nil {
		return 0, err
	}
	j, err := setup.OpenWarm(ctx, spec, nil, nil)
	if err != nil {
		return 0, err
	}
	return teach.ShareFeatures(ctx, j, cache, store, progress)
}
