package learned

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/job/refit"
	"pupil/internal/model"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// Measured returns the network that the job's held-out images measure: the student as it was before it learned them, which its run keeps. It returns m
// itself if that never learned them, or is no longer in its run.
func Measured(ctx context.Context, m *model.Model) (*model.Model, error) {
	if !m.Refitted() || m.Folder == nil {
		return m, nil
	}
	run, err := parentOf(ctx, m)
	if err != nil {
		return m, context.Cause(ctx)
	}
	before, err := model.Load(ctx, storage.Prefix(run, refit.Folder))
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return m, nil
	case err != nil:
		return nil, fmt.Errorf("load the measured student: %w", err)
	}
	if p, own := before.Config.Provenance, m.Config.Provenance; p == nil || p.Job != own.Job || p.Dataset != own.Dataset {
		return m, nil
	}
	return before, nil
}

// parentOf opens the folder that contains the model's.
func parentOf(ctx context.Context, m *model.Model) (storage.Bucket, error) {
	parent, _, err := location.Split(buckets.URL(m.Folder))
	if err != nil {
		return nil, err
	}
	return buckets.Open(ctx, parent)
}
