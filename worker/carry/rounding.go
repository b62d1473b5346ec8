package carry

import (
	"context"
	"errors"
	"fmt"

	"pupil/augment"
	"pupil/internal/job/setup"
	"pupil/internal/net/quantize"
	"pupil/worker/train"
)

// roundingOf returns how the job's last steps round, or nil without student.integer. It reads the images for the calibration now, so that no storage can fail
// in the middle of a step.
func roundingOf(ctx context.Context, j *setup.Job) (*train.Rounding, error) {
	if j.Spec.Student.Integer == 0 {
		return nil, nil
	}
	view, err := j.StudentConfig.PlainView()
	if err != nil {
		return nil, err
	}
	r := &train.Rounding{Share: j.Spec.Student.Integer, Student: j.Student.Integer(j.StudentConfig)}
	count, values := min(quantize.Images, j.Data.Count()), make([]float32, view.Len())
	for i := range count {
		_, data, err := j.Data.Sample(ctx, i*j.Data.Count()/count)
		if err != nil {
			return nil, fmt.Errorf("student.integer: %w", err)
		}
		if img, _, err := view.Decode(j.Data.Decoding(), data, j.StudentConfig.Channels, 0); err == nil { // training reports the broken ones
			view.Apply(values, img, augment.Key{})
			r.Images = append(r.Images, r.Student.Pixels(values))
		}
	}
	if r.Images == nil {
		return nil, errors.New("student.integer: none of a sample of dataset.train can be decoded; run pupil data verify for details")
	}
	return r, nil
}
