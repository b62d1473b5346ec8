package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"pupil/coordinator/api"
	"pupil/coordinator/internal/upload"
	"pupil/coordinator/stage"
	"pupil/coordinator/wire"
	"pupil/internal/base/plain"
	"pupil/internal/base/progress"
	"pupil/internal/cli/config"
	"pupil/internal/data/served"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/weights"
)

// notifier returns a function that prints a line.
func notifier(w io.Writer) func(string) {
	return func(line string) { fmt.Fprintln(w, plain.Line(line)) }
}

// deliver submits a job together with what it needs from this machine, unless uploads is false or the workers could not reach an upload.
func deliver(ctx context.Context, c *api.Client, in api.Submission, uploads bool, messages io.Writer) (*api.Run, error) {
	notice := notifier(messages)
	if _, err := c.Members(ctx); err != nil { // with the API's own errors
		return nil, err
	}
	info, err := c.Files().Storage(ctx)
	switch {
	case errors.Is(err, served.ErrDenied):
		return nil, config.Usage(err)
	case err != nil:
		return nil, err
	case info == nil:
		notice("warning: the coordinators are too old to take uploads or to evaluate a student, so the workers must see the job's files")
		in.Evaluate = false
		return submitJob(ctx, c, in, notice)
	case !uploads || in.Storage != "" && location.Local(info.URL) && (!info.Served || info.Older):
		return submitJob(ctx, c, in, notice)
	}
	earlier, err := wire.ReadRecord(ctx, resultsOf(c, in.Run))
	if err != nil {
		earlier = &wire.Record{}
	}
	pinned, unreached := stage.Pin(ctx, in.Spec, earlier.Spec, notice)
	if unreached == nil {
		in.Spec = pinned
	} else if !withoutHub(unreached) || stage.Check(in.Spec) != nil {
		return nil, config.Usage(unreached)
	}
	u := &upload.Uploader{Client: c.Files(), Storage: *info, Notice: notice}
	u.Meter = func(what, unit string) *progress.Meter { return config.Meter(messages, what, unit) }
	if in, err = withUploads(ctx, u, in, unreached == nil && !info.Older); err != nil {
		return nil, err
	}
	if info.Older || unreached != nil { // then each run has its own copy of a model, or each worker downloads it
		return submitJob(ctx, c, in, notice)
	}
	return c.Submit(ctx, in)
}

// withUploads uploads a submission's inputs, and returns the submission that uses them.
func withUploads(ctx context.Context, u *upload.Uploader, in api.Submission, hubModels bool) (_ api.Submission, err error) {
	here := in.Spec
	in.Spec, in.Models, err = u.Inputs(ctx, here, hubModels)
	if errors.Is(err, weights.ErrOther) || errors.Is(err, weights.ErrFormat) || errors.Is(err, served.ErrTooLarge) {
		return in, config.Usage(err)
	}
	if errors.Is(err, storage.ErrUnavailable) {
		return in, fmt.Errorf("%w; the same command continues the upload", err)
	}
	if err != nil || !here.Looks() || in.Storage != "" || here.Teacher.Store != "" || in.Spec.Dataset.Train == here.Dataset.Train {
		return in, err
	}
	if err := u.Features(ctx, here); err != nil && ctx.Err() == nil {
		u.Notice(fmt.Sprintf("warning: the workers must compute the teacher's features again, because those of this machine could not be uploaded: %v", err))
	}
	return in, ctx.Err()
}
