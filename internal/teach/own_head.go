package teach

import (
	"context"
	"errors"

	"pupil/internal/kernel/vector"
	"pupil/internal/task"
)

// This file holds teacher.head.own, with which a teacher's last layer takes the place of a fitted head.

// useLastLayer gives a fitted head the weights of the teacher's last layer, which then answers for the unlabelled images. Labels and strays stay as they are.
func (s *Extraction) useLastLayer(ctx context.Context, fit *task.Head) error {
	own := s.from.teacher.LastLayer(s.from.job.Data.Manifest().Classes)
	if own == nil {
		return errors.New("teacher.head.own: the teacher has no linear layer from its pooled features to these classes; remove that key")
	}
	fit.Weights, fit.Bias = own.Weights, own.Bias
	err := s.from.each(ctx, s.numbers, func(image int, features []float32) error {
		if s.from.labels[image] < 0 && !fit.Strays[image] {
			copy(fit.Answers[image*len(own.Classes):], vector.Convert[float32](portableSoftmax(own.Logits(features))))
		}
		return nil
	})
	fit.Assign(s.from.labels, s.numbers)
	return err
}
