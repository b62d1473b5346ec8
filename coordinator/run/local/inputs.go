package local

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/coordinator/preflight"
	"pupil/coordinator/stage"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/featurefile"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/npy"
)

func (c Config) notice(text string) { c.Display.Notice(text) }

// pin is stage.Pin of the job.
func pin(ctx context.Context, c Config, earlier *job.Spec) (*job.Spec, error) {
	s, err := stage.Pin(ctx, c.Spec, earlier, c.notice)
	if err != nil {
		return nil, refuse("%w", err)
	}
	return s, nil
}

// checkInputs looks at the data and the weights of a job before it starts, and opens it as a worker would. run is the storage of a run
// that continues, or nil.
func checkInputs(ctx context.Context, c Config, run storage.Bucket) error {
	s, notice := c.Spec, c.notice
	var errs []error
	data := preflight.Check(ctx, s, true)
	for _, text := range slices.Concat(data.Missing, data.Faults) {
		errs = append(errs, errors.New(text))
	}
	for _, text := range data.Warnings {
		notice("warning: " + text)
	}
	checkModel := func(key, address, sha256, folder string) {
		if address == "" {
			return
		}
		o := weights.Options{SHA256: sha256, Progress: pretrained.Lines(notice)}
		if run != nil {
			o.Copy = storage.Prefix(run, folder)
		}
		err := checkWeights(ctx, notice, address, o)
		if err != nil && o.Copy != nil && hubref.Explicit(address) { // a damaged copy is replaced later
			o.Copy = nil
			if checkWeights(ctx, notice, address, o) == nil {
				notice(fmt.Sprintf("warning: the run's copy of %s is damaged, and is replaced", key))
				err = nil
			}
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", key, err))
		}
	}
	if t := s.Teacher; t != nil {
		checkModel("teacher.model", t.Model, t.SHA256, wire.TeacherFolder)
		checkModel("teacher.second.model", t.Second.Model, t.Second.SHA256, wire.SecondFolder)
		checkModel("teacher.kept.features", t.Kept.Features, "", wire.TeacherFolder)
	}
	checkModel("student.init", s.Student.Init, s.Student.InitSHA256, wire.InitFolder)
	if err := errors.Join(errs...); err != nil {
		return refuse("%w", err)
	}
	if !s.Here() || c.Resume {
		return nil // the first worker says it
	}
	refusal, err := dryRun(ctx, s)
	if err == nil && refusal != "" {
		err = refuse("%s: %s", c.JobFile, refusal)
	}
	return err
}

// checkWeights looks for a file or a folder of weights, and fetches published ones, which the workers then find in the cache.
func checkWeights(ctx context.Context, notice func(string), url string, o weights.Options) error {
	if npy.Named(url) {
		_, _, err := featurefile.Locate(ctx, url)
		return err
	}
	m, err := lookup.Locate(ctx, url, o)
	if err == nil {
		for _, note := range m.Notes {
			notice(note)
		}
	}
	if errors.Is(err, storage.ErrNotFound) {
		return fmt.Errorf("there is no network in %s; give a weights file, a folder with %s and model.safetensors, or hf://OWNER/NAME: %w", location.Redact(url),
			weights.ConfigFile, err)
	}
	return err
}
