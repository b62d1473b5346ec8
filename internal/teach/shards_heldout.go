package teach

import (
	"context"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/job/wire"
	"pupil/internal/learn/stored"
)

// over returns an extractor with the same teacher and namer, for all images of another dataset.
func (x *Extractor) over(ctx context.Context, d *dataset.Dataset) (other *Extractor, err error) {
	other = &Extractor{job: x.job, threads: x.threads, teacher: x.teacher, bucket: x.bucket, words: x.words, namer: x.namer}
	if err := other.open(ctx, d); err != nil {
		return nil, err
	}
	other.wanted, err = d.Spread(ctx, 0)
	other.distinct = other.wanted
	return other, err
}

// heldOutData returns the held-out images whose stored features a cluster's run will need, or nil.
func (x *Extractor) heldOutData(ctx context.Context) (*dataset.Dataset, error) {
	switch j := x.job; {
	case !j.Spec.Trains() || j.Spec.Teacher.Store == "" || x.store == nil:
		return nil, nil
	case j.Spec.LearnsStored() || x.views != nil:
		return j.Refit.Data, nil
	case !x.detects() || j.Spec.Dataset.Validation != "":
		return nil, nil
	}
	test, err := x.job.OpenTest(ctx)
	if test == nil || test.Count() > MostDetected {
		return nil, err
	}
	targets, err := test.Targets(ctx)
	if err != nil || slices.ContainsFunc(targets, func(target string) bool { return target != "" }) { // annotations measure the student instead
		return nil, err
	}
	return test, nil
}

// heldOutShard stores the features of a part of those images, so that no worker has to compute them all later. They go with the first shards, and are not
// counted, so all builds number the shards alike.
func (x *Extractor) heldOutShard(ctx context.Context, shard int) error {
	const least = 8
	if x.held == nil {
		d, err := x.heldOutData(ctx)
		if d == nil {
			return err
		}
		if x.held, err = x.over(ctx, d); err != nil {
			return err
		}
	}
	all, shards := x.held.wanted, max(1, x.Images()/wire.ShardSize(x.Images()))
	size := max(least, (len(all)+shards-1)/shards)
	return x.held.ensureNamed(ctx, stored.Piece(all, shard, size))
}
