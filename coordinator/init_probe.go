package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/internal/probe"
	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/base/plain"
)

// probePatience is how long a cluster has to start and time a probe, and again to end it.
const probePatience = time.Minute

// timeWorkers runs a job on some workers of an idle cluster until it has timed enough steps, and then deletes the run.
func timeWorkers(ctx context.Context, c *api.Client, spec *job.Spec, workers int, progress func(done, total int), messages io.Writer) ([]recipe.Timing, error) {
	if err := checkMeasurable(ctx, c); err != nil {
		return nil, err
	}
	name := runName("probe")
	defer func() { // also if the submission's answer was lost
		if err := discardRun(context.WithoutCancel(ctx), c, name); err != nil {
			fmt.Fprintf(messages, "warning: run %s may be left on the cluster: %v; remove it with coordinator cancel and coordinator delete\n", name, err)
		}
	}()
	if _, err := deliver(ctx, c, api.Submission{Run: name, Spec: spec, MinWorkers: workers, MaxWorkers: workers}, true, io.Discard); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, probePatience)
	defer cancel()
	var watch probe.Stopwatch
	done := false
	last, err := c.Follow(ctx, name, func(r *api.Run) {
		timed, needed := watch.Add(r)
		progress(timed, needed)
		if done = timed == needed; done {
			cancel()
		}
	})
	switch {
	case done:
		return watch.Timings(), nil
	case ctx.Err() != nil:
		return nil, errors.New("its workers made too few steps in a minute")
	case err != nil:
		return nil, err
	case last == nil:
		return nil, fmt.Errorf("run %s was deleted", name)
	}
	return nil, fmt.Errorf("run %s %s after %s: %s", name, last.Phase, count(last.Step, "step"), plain.Line(last.Reason))
}

// checkMeasurable says why a cluster cannot run a probe now.
func checkMeasurable(ctx context.Context, c *api.Client) error {
	runs, err := c.Runs(ctx)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(runs, func(r api.Run) bool { return !r.Phase.Over() }); i >= 0 {
		return fmt.Errorf("it is busy with run %s", runs[i].Run)
	}
	info, err := c.Files().Storage(ctx)
	if err == nil && (info == nil || info.Older) {
		return errors.New("some of its coordinators or workers are too old")
	}
	return err
}

// discardRun stops a run and deletes it, if it exists.
func discardRun(ctx context.Context, c *api.Client, name string) error {
	ctx, cancel := context.WithTimeout(ctx, probePatience)
	defer cancel()
	if known, err := findRun(ctx, c, name); known == nil {
		return err
	}
	_, _ = c.Cancel(ctx, name, "it has measured the cluster") // refused if it has ended; after any other error, Follow times out
	if _, err := c.Follow(ctx, name, func(*api.Run) {}); err != nil {
		return err
	}
	_, err := c.Delete(ctx, name, false)
	return err
}
