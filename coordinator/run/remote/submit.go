package remote

import (
	"context"
	"errors"
	"fmt"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/coordinator/plan/settings"
	"pupil/coordinator/run/upload"
	"pupil/coordinator/stage"
	"pupil/internal/base/pause"
	"pupil/internal/base/usage"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/served"
)

// Submit submits a job together with what it needs from this machine, unless NoUploads is set or the workers could not reach an upload.
func (c Client) Submit(ctx context.Context, in api.Submission) (*api.Run, error) {
	if c.lease == nil {
		c = c.withLease()
		defer c.Release(ctx)
	}
	return c.submit(ctx, in, false)
}

// SubmitPlanned submits a job for the workers that it was planned for, and ends the planning. The spec is that of a job file with overrides.
// made is nil if another machine has made the job.
func (c Client) SubmitPlanned(ctx context.Context, name string, spec *job.Spec, file string, overrides []string, made *plan.Result) error {
	defer c.Release(ctx) // only now, so that the run takes over the short runs' models and features
	c.watch.Enter(phases.Uploading)
	in := api.Submission{Run: name, Spec: spec, Evaluate: true}
	in.Settings, in.Command = settings.OfRun(ctx, file, overrides, spec, c.Notice).Recorded(), settings.CommandOf(ctx, file, overrides)
	if made != nil {
		in.MaxWorkers, in.ExtractOnAll = made.MaxWorkers, true
	}
	if d := c.deadline; d != nil { // the uploads are left out of the minutes, as downloads are
		in.Deadline = &api.Deadline{Plan: *d, Seconds: d.End.Sub(pause.Now()).Seconds()}
		in.Deadline.End = time.Time{}
	}
	if record, err := wire.ReadRecord(ctx, c.Results(name)); err == nil {
		in.Resume = record.Digest == spec.Digest() // also if the cluster no longer lists it
	}
	_, err := c.Submit(ctx, in)
	return err
}

// reach makes sure that this program may submit to the cluster, and describes the cluster's storage.
func (c Client) reach(ctx context.Context) (*served.Storage, error) {
	if _, err := c.API.Members(ctx); err != nil { // This gives the API's own errors.
		return nil, err
	}
	info, err := c.API.Storage(ctx)
	if errors.Is(err, served.ErrDenied) {
		return nil, usage.Mark(err)
	}
	return info, err
}

// submit is Submit for a client with a lease. A short run and its uploads end with that lease.
func (c Client) submit(ctx context.Context, in api.Submission, short bool) (*api.Run, error) {
	info, err := c.reach(ctx)
	if err != nil {
		return nil, err
	}
	in.Priority = c.Priority
	if c.NoUploads || in.Storage != "" && location.Local(info.URL) && !info.Served {
		return c.submitStaged(ctx, in)
	}
	earlier, err := wire.ReadRecord(ctx, c.Results(in.Run))
	if err != nil {
		earlier = &wire.Record{}
	}
	pinned, unreached := stage.Pin(ctx, in.Spec, earlier.Spec, c.Notice)
	if unreached == nil {
		in.Spec = pinned
	} else if !withoutHub(unreached) || stage.Check(in.Spec) != nil {
		return nil, usage.Mark(unreached)
	}
	if in, err = withUploads(ctx, c.uploader(info, short), in, unreached == nil); err != nil {
		return nil, err
	}
	if short {
		if err := c.announce(ctx); err != nil {
			return nil, err
		}
		in.Lease = c.lease.name
	} else {
		in.Planning = c.watch.Read()
	}
	if unreached != nil { // Each worker then downloads the model.
		return c.submitStaged(ctx, in)
	}
	return c.API.Submit(ctx, in)
}

// withUploads uploads a submission's inputs, and returns the submission that uses them.
func withUploads(ctx context.Context, u *upload.Uploader, in api.Submission, hubModels bool) (_ api.Submission, err error) {
	here := in.Spec
	in.Spec, in.Models, err = u.Inputs(ctx, here, hubModels)
	if errors.Is(err, weights.ErrOther) || errors.Is(err, weights.ErrFormat) || errors.Is(err, served.ErrTooLarge) {
		return in, usage.Mark(err)
	}
	if errors.Is(err, storage.ErrUnavailable) {
		return in, fmt.Errorf("%w; the same command continues the upload", err)
	}
	if err != nil || !here.Looks() || here.Teacher.Report != "" || in.Storage != "" || here.Teacher.Store != "" || in.Spec.Dataset.Train == here.Dataset.Train {
		return in, err
	}
	if err := u.Features(ctx, here); err != nil && ctx.Err() == nil {
		u.Notice(fmt.Sprintf("warning: the workers must compute the teacher's features again, because those of this machine could not be uploaded: %v", err))
	}
	return in, ctx.Err()
}
