package inference

import (
	"context"
	"errors"

	"pupil/worker/student"
)

// Learned returns the images that a model which is being scored has learned. It says so if the model is a student that may have learned others too.
func (r *Runner) Learned(ctx context.Context, m *student.Model) (student.Known, error) {
	t, err := m.Training(ctx)
	if errors.Is(err, student.ErrNoTraining) {
		t = &student.Training{Incomplete: m.Config.Provenance != nil}
	} else if err != nil {
		return nil, err
	}
	if t.Incomplete {
		r.Note("the student has no full record of the images that it has learned; if some are among these, the score is too high")
	}
	return t.Images, nil
}
