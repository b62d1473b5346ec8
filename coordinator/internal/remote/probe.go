package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/internal/probe"
	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
)

// probePatience is how long a cluster has to start and time a probe, and again to end it.
const probePatience = time.Minute

// TimeWorkers runs a job on some workers of an idle cluster until it has timed enough steps, and then deletes the run.
func (c Client) TimeWorkers(ctx context.Context, spec *job.Spec, workers int, progress func(done, total int)) ([]recipe.Timing, error) {
	if err := c.checkMeasurable(ctx); err != nil {
		return nil, err
	}
	name := RunName("probe")
	const done = "it has measured the cluster"
	if c.planning == nil {
		defer c.Discard(ctx, name, done) // also if the submission's answer was lost
	} else {
		c.planning.runs = append(c.planning.runs, name)
		defer c.stop(context.WithoutCancel(ctx), name, done)
	}
	if _, err := c.quiet().Submit(ctx, api.Submission{Run: name, Spec: spec, MinWorkers: workers, MaxWorkers: workers}); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, probePatience)
	defer cancel()
	var watch probe.Stopwatch
	complete := false
	last, err := c.API.Follow(ctx, name, func(r *api.Run) {
		timed, needed := watch.Add(r)
		progress(timed, needed)
		if complete = timed == needed; complete {
			cancel()
		}
	})
	switch {
	case complete:
		return watch.Timings(), nil
	case ctx.Err() != nil:
		return nil, errors.New("its workers made too few steps in a minute")
	case err != nil:
		return nil, err
	case last == nil:
		return nil, fmt.Errorf("run %s was deleted", name)
	}
	return nil, fmt.Errorf("run %s %s after %s: %s", name, last.Phase, plural.Count(last.Step, "step"), plain.Line(last.Reason))
}

// checkMeasurable says why a cluster cannot run a probe now.
func (c Client) checkMeasurable(ctx context.Context) error {
	runs, err := c.API.Runs(ctx)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(runs, func(r api.Run) bool { return !r.Phase.Over() }); i >= 0 {
		return fmt.Errorf("it is busy with run %s", runs[i].Run)
	}
	info, err := c.API.Files().Storage(ctx)
	if err == nil && (info == nil || info.Older) {
		return errors.New("some of its coordinators or workers are too old")
	}
	return err
}

// Discard stops and deletes a run that has served its purpose, also after an interruption, and warns if it cannot.
func (c Client) Discard(ctx context.Context, name, reason string) {
	if err := c.discard(context.WithoutCancel(ctx), name, reason); err != nil {
		c.Notice(fmt.Sprintf("warning: run %s may be left on the cluster: %v; remove it with coordinator cancel and coordinator delete", name, err))
	}
}

// discard stops a run for a reason and deletes it, if it exists.
func (c Client) discard(ctx context.Context, name, reason string) error {
	ctx, cancel := context.WithTimeout(ctx, probePatience)
	defer cancel()
	if known, err := c.Find(ctx, name); known == nil {
		return err
	}
	c.stop(ctx, name, reason)
	_, err := c.API.Delete(ctx, name, false)
	return err
}

// stop asks a run to stop, and waits a while for that. Deleting it says if that has failed.
func (c Client) stop(ctx context.Context, name, reason string) {
	ctx, cancel := context.WithTimeout(ctx, probePatience/2)
	defer cancel()
	if _, err := c.API.Cancel(ctx, name, reason); err == nil { // else it has ended, or never began
		_, _ = c.API.Follow(ctx, name, func(*api.Run) {})
	}
}
