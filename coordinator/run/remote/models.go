package remote

import (
	"context"
	"errors"
	"fmt"

	"pupil/coordinator/api"
	"pupil/coordinator/stage"
	"pupil/internal/base/usage"
	"pupil/internal/job/wire"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// submitStaged submits a job. It first pins the models that it names on the Hugging Face hub and copies them into the run's storage, with this
// machine's network, token and cache, so that the cluster needs none of these. Where it cannot copy them, the workers download them.
func (c Client) submitStaged(ctx context.Context, in api.Submission) (*api.Run, error) {
	if !stage.Needed(in.Spec) {
		return c.API.Submit(ctx, in)
	}
	in.DryRun = true
	planned, err := c.API.Submit(ctx, in)
	if err != nil {
		return nil, err
	}
	in.DryRun = false
	run, unreached := buckets.Open(ctx, planned.Storage)
	earlier := &wire.Record{}
	if unreached == nil {
		earlier, unreached = recordIn(ctx, run)
	}
	pinned, err := stage.Pin(ctx, in.Spec, earlier.Spec, c.Notice)
	switch {
	case err == nil:
		in.Spec = pinned
	case !withoutHub(err) || stage.Check(in.Spec) != nil:
		return nil, usage.Mark(err)
	default:
		unreached = err
	}
	if unreached == nil && (earlier.Spec == nil || earlier.Digest == in.Spec.Digest()) { // else the cluster refuses the job
		if unreached = stage.Copy(ctx, in.Spec, run, c.Notice); errors.Is(unreached, weights.ErrOther) {
			return nil, usage.Mark(unreached)
		}
	}
	r, err := c.API.Submit(ctx, in)
	if err != nil {
		return nil, err
	}
	if unreached == nil {
		if now, err := recordIn(ctx, run); err == nil && now.Spec == nil { // the cluster has written one, and means another folder by the same path
			unreached = errors.Join(errors.New("this machine does not share that folder with the cluster"), stage.Discard(ctx, in.Spec, run))
		}
	}
	if unreached != nil {
		c.Notice(fmt.Sprintf("warning: each worker must download the job's models itself, because they could not be copied to %s: %v",
			location.Redact(planned.Storage), unreached))
	}
	return r, nil
}

// withoutHub reports whether a model could not be had here, but may be elsewhere.
func withoutHub(err error) bool {
	return errors.Is(err, storage.ErrUnavailable) || errors.Is(err, hubref.ErrOffline)
}

// recordIn returns the record of a run, which is empty if there is none.
func recordIn(ctx context.Context, run storage.Bucket) (*wire.Record, error) {
	data, err := storage.ReadAll(ctx, run, wire.RecordName, api.MaxBody)
	if errors.Is(err, storage.ErrNotFound) {
		return &wire.Record{}, nil
	}
	if err != nil {
		return &wire.Record{}, err
	}
	record, err := wire.DecodeRecord(data)
	if err != nil {
		return &wire.Record{}, err
	}
	return record, nil
}
