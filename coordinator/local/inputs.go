package local

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/coordinator/preflight"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/pretrained"
	"pupil/storage/weights"
)

// checkInputs looks at the data and the weights of a job before a run is made for it, and asks a worker where it can see the same.
func checkInputs(ctx context.Context, c Config) error {
	s, notice := c.Spec, func(text string) { c.Display.Notice(text) }
	var errs []error
	data := preflight.Check(ctx, s, true)
	for _, text := range slices.Concat(data.Missing, data.Faults) {
		errs = append(errs, errors.New(text))
	}
	for _, text := range data.Warnings {
		notice("warning: " + text)
	}
	if s.Teacher != nil {
		if err := checkWeights(ctx, s.Teacher.Model, pretrained.Lines(notice)); err != nil {
			errs = append(errs, fmt.Errorf("teacher.model: %w", err))
		}
	}
	if s.Student.Init != "" {
		if err := checkWeights(ctx, s.Student.Init, pretrained.Lines(notice)); err != nil {
			errs = append(errs, fmt.Errorf("student.init: %w", err))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return refuse("%w", err)
	}
	if !s.Here() || c.Resume {
		return nil // the first worker says it
	}
	refusal, err := Refusal(ctx, c.WorkerBinary, c.JobFile, c.Overrides)
	if err == nil && refusal != "" {
		err = refuse("%s: %s", c.JobFile, refusal)
	}
	return err
}

// checkWeights looks for a file or a folder of weights, and fetches published ones, which the workers then find in the cache.
func checkWeights(ctx context.Context, url string, progress pretrained.Progress) error {
	_, err := weights.Locate(ctx, url, weights.Options{Progress: progress})
	if errors.Is(err, storage.ErrNotFound) {
		return fmt.Errorf("there is no network in %s: name a file of weights, or a folder with %s and model.safetensors: %w", location.Redact(url),
			weights.ConfigFile, err)
	}
	return err
}
