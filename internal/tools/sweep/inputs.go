package main

import (
	"context"
	"crypto/sha256"
	"fmt"

	"pupil/coordinator/job"
	"pupil/storage/dataset"
	"pupil/storage/location"
	"pupil/storage/weights"
	"pupil/worker/model"
)

// inputsOf is a digest of the pictures and weights that a job reads. The job's own digest leaves them out.
func inputsOf(ctx context.Context, spec *job.Spec) (string, error) {
	sum := sha256.New()
	for _, place := range []string{spec.Dataset.Train, spec.Dataset.Test} {
		d, err := openDataset(ctx, place)
		if err != nil {
			return "", fmt.Errorf("%s: %w; name the pictures with --pictures or --data", location.Redact(place), err)
		}
		fmt.Fprintln(sum, d.Digest())
	}
	models := []string{spec.Student.Init}
	if spec.Teacher != nil {
		models = append(models, spec.Teacher.Model)
	}
	for _, place := range models {
		if place == "" {
			continue
		}
		m, err := model.Open(ctx, place, weights.Options{})
		if err != nil {
			return "", err
		}
		fmt.Fprintln(sum, m.Digest)
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil)), nil
}

func openDataset(ctx context.Context, place string) (*dataset.Dataset, error) {
	bucket, err := location.Open(ctx, place)
	if err != nil {
		return nil, err
	}
	return dataset.Open(ctx, bucket)
}
