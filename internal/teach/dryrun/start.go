package dryrun

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
)

// ScoreDetector measures a trained detector on a sample of a dataset's annotated images. It must have all of the dataset's classes.
func ScoreDetector(ctx context.Context, address string, d *dataset.Dataset) (score task.Score, err error) {
	const sample = 50
	targets, err := d.Targets(ctx)
	numbers := subset.Spread(subset.Where(len(targets), func(i int) bool { return targets[i] != "" }), sample)
	if err != nil || len(numbers) == 0 {
		return score, err
	}
	p, threads := &model.Predictor{}, system.Threads()
	if p.Model, err = inference.Open(ctx, address); err != nil {
		return score, err
	}
	if p.Classifier, _, err = p.Model.Describe(ctx, model.Words{Classes: d.Manifest().Classes, Threads: threads}); err != nil {
		return score, err
	}
	scoring, err := p.Score(p.Results(ctx, images.FromNumbers(d, numbers), model.StreamConfig{Threads: threads, SkipBroken: true}), nil)
	if err != nil {
		return score, err
	}
	return scoring.Score(), nil
}
