package carry

import (
	"context"
	"fmt"
	"time"

	"pupil/worker/setup"
	"pupil/worker/student"
)

// answers are those of a teacher with a head; nil: the job has none. Workers that find none in the run's storage all compute and store the same.
func (t *Trainer) answers(ctx context.Context, j *setup.Job, name string) ([]float32, error) {
	if !j.Spec.FitsHead() {
		return nil, nil
	}
	told := time.Now()
	a, err := student.AnswersOf(ctx, j, student.LookConfig{Threads: t.Threads, Cache: t.FeatureCache, Progress: func(done, total int) {
		if time.Since(told) > time.Minute {
			told = time.Now()
			t.Logger.Info("the teacher looks at the images", "job", name, "done", done, "of", total)
		}
	}})
	if err == nil {
		err = a.Save(ctx, j)
	}
	if err != nil {
		return nil, fmt.Errorf("teacher.head: %w", err)
	}
	if a.Sight != nil {
		j.Notes = append(j.Notes, a.Notes...)
	}
	return a.Probabilities, nil
}
