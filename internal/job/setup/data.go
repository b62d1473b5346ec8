package setup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/job/refit"
	"pupil/internal/task/tasks"
	"pupil/storage/buckets"
	"pupil/storage/diskcache"
	"pupil/storage/location"
)

func (j *Job) openData(ctx context.Context) (err error) {
	s := j.Spec
	if j.Data, err = j.openDataset(ctx, "dataset.train", s.Dataset.Train); err != nil {
		return err
	}
	m := j.Data.Manifest()
	if j.Order = refit.Order(s, m); j.Order.Count < s.Batch {
		return fmt.Errorf("dataset.train: %s has %s, fewer than a batch of %d; make batch smaller",
			s.Dataset.Train, plural.Count(m.Count, "image"), s.Batch)
	}
	if j.Steps, err = s.TotalSteps(j.Order.Count); err != nil {
		return err
	}
	j.Refit, err = refit.New(ctx, s, j.Data, j.Order, j.Steps, j.OpenTest)
	if j.Refit.Skipped != "" {
		j.Notes = append(j.Notes, "dataset.refit: the student is not trained on dataset.test, because "+j.Refit.Skipped)
	}
	if err == nil {
		j.Order, err = j.Refit.Complete(ctx, s, j.Data, j.Order)
	}
	if err != nil {
		return err
	}
	return j.planRetiming()
}

// openDataset opens packed images, which are used in chunks of consecutive ones. Those of a store go through a cache on disk.
func (j *Job) openDataset(ctx context.Context, key, url string) (*dataset.Dataset, error) {
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", key, err)
	}
	options := []dataset.Option{dataset.Block(j.Spec.Dataset.Chunk)}
	if !location.Local(url) {
		disk, err := diskcache.FromEnvironment(os.Getenv, nil)
		if err != nil {
			return nil, err
		}
		options = append(options, dataset.Disk(disk))
	}
	d, err := dataset.Open(ctx, b, options...)
	if err == nil {
		err = tasks.CheckDataset(j.Spec.Task, d.Manifest())
	}
	if err == nil && target.KindOf(j.Spec.Task).Located && !j.Spec.Dataset.Partial && key == "dataset.train" {
		err = checkComplete(ctx, d)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", key, err)
	}
	return d, nil
}

// checkComplete refuses annotations that workers of different releases would learn differently.
func checkComplete(ctx context.Context, d *dataset.Dataset) error {
	targets, err := d.Targets(ctx)
	if slices.ContainsFunc(targets, target.Partial) {
		return errors.New("some of its annotations leave classes unknown; set dataset.partial to true")
	}
	return err
}
