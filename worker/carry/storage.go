package carry

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/runfile"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
)

const shareAdvice = "all machines need the same files at this path; submit without --storage, so that a single coordinator serves them, or use s3://"

// openStorage opens a run's storage, and proves that it is the coordinator's: a folder with the same path on this machine would swallow the results.
func (t *Trainer) openStorage(ctx context.Context, url string, spec *job.Spec) (storage.Bucket, *wire.Record, error) {
	if t.Attach != nil {
		if err := t.Attach.Attach(ctx); err != nil {
			return nil, nil, fmt.Errorf("reach the cluster's storage: %w", err)
		}
	}
	bucket, err := buckets.Open(ctx, url)
	if err != nil {
		return nil, nil, fmt.Errorf("storage of the run: %w", err)
	}
	if bucket = runfile.Guard(bucket); t.Attach == nil {
		return bucket, &wire.Record{}, nil
	}
	record, err := wire.ReadRecord(ctx, bucket)
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return nil, nil, fmt.Errorf("it does not see the run's storage, %s: there is no %s; %s", bucket.URL(), wire.RecordName, shareAdvice)
	case err != nil:
		return nil, nil, fmt.Errorf("storage of the run: %w", err)
	case record.Spec.Digest() != spec.Digest() && !record.Spec.Follows(spec): // a worker may prepare for a run while its length changes
		return nil, nil, fmt.Errorf("it does not see the run's storage: its own %s has another job, %s; %s", bucket.URL(), record.Job, shareAdvice)
	}
	return bucket, record, nil
}

// checkData proves that every shard of a job's datasets is there, before any time is spent on the job.
func checkData(ctx context.Context, j *setup.Job) error {
	test, err := j.OpenTest(ctx)
	if err != nil {
		return err
	}
	if err := checkShards(ctx, j.Spec.Dataset.Train, j.Data); err != nil {
		return fmt.Errorf("dataset.train: %w", err)
	}
	if err := checkShards(ctx, j.Spec.Dataset.Test, test); err != nil {
		return fmt.Errorf("dataset.test: %w", err)
	}
	validation, err := j.OpenValidation(ctx)
	if err != nil {
		return err
	}
	if err := checkShards(ctx, j.Spec.Dataset.Validation, validation); err != nil {
		return fmt.Errorf("dataset.validation: %w", err)
	}
	return nil
}

func checkShards(ctx context.Context, url string, d *dataset.Dataset) error {
	if d == nil {
		return nil
	}
	bucket, err := buckets.Open(ctx, url)
	if err != nil {
		return err
	}
	objects, err := bucket.List(ctx, "")
	if errors.Is(err, storage.ErrUnavailable) {
		return err
	} else if err != nil {
		return ctx.Err() // a public bucket may refuse listings
	}
	present := make(map[string]bool, len(objects))
	for _, o := range objects {
		present[o.Key] = true
	}
	for _, shard := range d.Manifest().Shards {
		for _, key := range []string{shard.Name, shard.Index()} {
			if !present[key] {
				return fmt.Errorf("%w: %s/%s is missing; copy or pack the dataset again", dataset.ErrDamaged, bucket.URL(), key)
			}
		}
	}
	return nil
}
