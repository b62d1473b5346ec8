package setup

import (
	"context"
	"fmt"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/coordinator/job"
)

// Sheet draws images of the training data, from all classes, each with its views in the first epochs: those that
// the job trains on. A broken image is an error, or left out where the job skips them.
func (j *Job) Sheet(ctx context.Context, images, views int) ([]sheet.Row, error) {
	if images < 1 {
		return nil, nil
	}
	numbers, err := j.Data.Spread(ctx, images)
	if err != nil {
		return nil, err
	}
	var rows []sheet.Row
	for _, number := range numbers {
		sample, data, err := j.Data.Sample(ctx, number)
		if err != nil {
			return nil, err
		}
		img, _, err := j.Views.Student().Decode(j.Data.Decoding(), data, j.Channels(), 0)
		if err != nil {
			if j.Spec.Dataset.Broken == job.BrokenSkip {
				continue
			}
			return nil, fmt.Errorf("%s: %w", j.Data.Describe(sample), err)
		}
		key := augment.Key{Seed: j.Spec.Seed, Sample: uint64(number)}
		rows = append(rows, sheet.NewRow(sample.Name, img, j.Views, key, views))
	}
	return rows, nil
}
