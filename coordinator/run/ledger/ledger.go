// Package ledger finds out which steps a run has committed, for its audit.
package ledger

import (
	"context"
	"errors"
	"fmt"

	"pupil/coordinator/api"
	"pupil/coordinator/audit"
	"pupil/coordinator/cluster"
	"pupil/internal/base/schema"
	"pupil/internal/base/usage"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checkpoint"
	"pupil/storage/location"
	"pupil/storage/served"
)

// OfRun asks a cluster for a run's job and ledger.
func OfRun(ctx context.Context, c *api.Client, run string) (spec *job.Spec, l audit.Ledger, err error) {
	d, err := c.Run(ctx, run)
	if err != nil {
		return nil, l, err
	}
	spec, l = d.Spec, audit.Ledger{Run: d.Run.Run, Committed: d.Committed}
	mountFor(ctx, c, spec.Dataset.Train)
	if coolsDown(spec) {
		l.Shortened = d.Total
		if d.Phase == cluster.Finished { // a later leader has no report of the total
			l.Shortened = d.Committed
		}
	}
	for _, s := range d.Spans {
		l.Spans = append(l.Spans, cluster.Span{Generation: s.Generation, From: s.From, To: s.To})
	}
	return spec, l, nil
}

func coolsDown(s *job.Spec) bool { return s.Cooldown.Patience > 0 && s.Plateau.Patience == 0 }

// mountFor lets this process read a dataset through the coordinators, if it is in their storage and the token allows that.
func mountFor(ctx context.Context, c *api.Client, dataset string) {
	if info, err := c.Files().Storage(ctx); err == nil {
		if _, ok := location.Relative(dataset, info.URL); ok {
			location.Mount(info.URL, c.Files().Bucket(served.FilesPath))
		}
	}
}

// OfFolder reads what the folder of a local run has reached: its summary, or else its newest checkpoint.
func OfFolder(ctx context.Context, folder string) (*job.Spec, audit.Ledger, error) {
	none := audit.Ledger{}
	url, err := location.FromPath(folder)
	if err != nil {
		return nil, none, usage.Errorf("--folder: %w", err)
	}
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return nil, none, usage.Errorf("--folder: %w", err)
	}
	data, err := storage.ReadAll(ctx, b, wire.RecordName, api.MaxBody)
	if errors.Is(err, storage.ErrNotFound) {
		return nil, none, usage.Errorf("--folder: %s is not a run: %s is missing", folder, wire.RecordName)
	}
	if err != nil {
		return nil, none, err
	}
	record, err := wire.DecodeRecord(data)
	if err != nil {
		return nil, none, fmt.Errorf("%s in %s: %w", wire.RecordName, folder, err)
	}
	l := audit.Ledger{Run: record.Job}
	data, err = storage.ReadAll(ctx, b, wire.SummaryName, api.MaxBody)
	if err == nil {
		var done evaluate.Summary
		err = schema.One(data, &done)
		l.Committed = done.Steps
		if done.PlannedSteps > 0 {
			l.Shortened = done.TotalSteps
		} else if coolsDown(record.Spec) && done.Outcome == string(cluster.Finished) { // its last start may have made no step
			l.Shortened = done.Steps
		}
		return record.Spec, l, err
	}
	if !errors.Is(err, storage.ErrNotFound) {
		return nil, none, err
	}
	newest, _, err := checkpoint.Latest(ctx, b)
	if err != nil && !errors.Is(err, checkpoint.ErrNone) {
		return nil, none, err
	}
	if newest != nil {
		l.Committed, l.Shortened = newest.Step, refit.Shortened(newest.Meta)
	}
	return record.Spec, l, nil
}
