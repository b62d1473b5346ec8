package main

import (
	"context"
	"errors"
	"fmt"

	"pupil/coordinator/job"
	"pupil/internal/cli/config"
	"pupil/internal/models/hubref"
	"pupil/storage"
	"pupil/worker/nn"
	"pupil/worker/setup"
)

// openRun opens what a run's record names. Images and networks that have moved since are where a job file says, if there is one.
func openRun(ctx context.Context, run storage.Bucket, spec *job.Spec, jobFile string, trained *nn.ModelConfig) (*setup.Job, error) {
	if jobFile != "" {
		now, err := job.LoadWith(jobFile, nil)
		if err != nil {
			return nil, config.Usagef("--job: %w", err)
		}
		spec.Dataset.Train, spec.Student.Init = now.Dataset.Train, moved(spec.Student.Init, now.Student.Init)
		if spec.Dataset.Test != "" {
			spec.Dataset.Test = now.Dataset.Test
		}
		if spec.Teacher != nil && now.Teacher != nil {
			spec.Teacher.Model = moved(spec.Teacher.Model, now.Teacher.Model)
			spec.Teacher.Second.Model = moved(spec.Teacher.Second.Model, now.Teacher.Second.Model)
		}
	}
	j, err := setup.OpenRun(ctx, spec, run)
	switch p := trained.Provenance; {
	case errors.Is(err, storage.ErrNotFound) && jobFile == "":
		return nil, fmt.Errorf("%w; if it has moved, pass --job JOB.yaml with its new location", err)
	case err != nil:
		return nil, err
	case jobFile != "" && p != nil && p.Dataset != "" && p.Dataset != j.Data.Digest():
		return nil, config.Usagef("--job: %s does not contain the images that the run was trained on", spec.Dataset.Train)
	}
	return j, nil
}

// moved is where a model is now. One of the Hugging Face hub stays at the commit that the run recorded.
func moved(recorded, now string) string {
	if hubref.Explicit(recorded) && hubref.Explicit(now) {
		return recorded
	}
	return now
}
