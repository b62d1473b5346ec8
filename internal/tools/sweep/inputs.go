package sweep

import (
	"context"
	"crypto/sha256"
	"fmt"

	"pupil/internal/data/dataset"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// readInputs sets Inputs to a digest of the images and weights that the run reads. The job's own digest leaves them out.
func (t *task) readInputs(ctx context.Context) error {
	spec := t.spec
	sum := sha256.New()
	for _, place := range []string{spec.Dataset.Train, spec.Dataset.Test} {
		d, err := openDataset(ctx, place)
		if err != nil {
			return fmt.Errorf("%s: %w; name the images with --images or --data", location.Redact(place), err)
		}
		fmt.Fprintln(sum, d.Digest())
	}
	models := []string{spec.Student.Init}
	switch {
	case t.teacher != nil: // its weights are not there yet, but follow from its key
		if err := t.teacher.readInputs(ctx); err != nil {
			return err
		}
		fmt.Fprintln(sum, t.teacher.JobDigest, t.teacher.Inputs)
	case spec.Teacher != nil:
		models = append(models, spec.Teacher.Model, spec.Teacher.Second.Model)
	}
	for _, place := range models {
		if place == "" {
			continue
		}
		m, err := trained.Open(ctx, place, weights.Options{})
		if err != nil {
			return err
		}
		fmt.Fprintln(sum, m.Digest)
	}
	t.Inputs = fmt.Sprintf("%.8x", sum.Sum(nil))
	return nil
}

func openDataset(ctx context.Context, place string) (*dataset.Dataset, error) {
	bucket, err := buckets.Open(ctx, place)
	if err != nil {
		return nil, err
	}
	return dataset.Open(ctx, bucket)
}
