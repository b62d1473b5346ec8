package remote

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/coordinator/plan/probe"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/job"
	"pupil/internal/ops/phases"
	"pupil/internal/task"
	"pupil/storage"
)

// Plan lets the workers try a job's teachers, find its faces and time its steps. The client's SubmitPlanned or Release must follow.
func (c *Client) Plan(config *plan.Config) {
	if c.watch == nil {
		c.watch = new(phases.Stopwatch)
	}
	config.Stopwatch = c.watch
	c.PrepareFaces(config)
	config.ForCluster, config.TimeWorkers = true, c.TimeWorkers
	config.Extract, config.ExtractAhead, config.FindFaces = c.extract, c.extractAhead, c.findFaces
}

// extractAhead is plan.Config.ExtractAhead. When ctx ends, it frees the workers for the next short run.
func (c Client) extractAhead(ctx context.Context, spec *job.Spec, progress func(done, total int)) (storage.Bucket, error) {
	c.Notice, c.Waiting, c.watch = func(string) {}, nil, nil
	c.Meter = func(string, string) task.Progress { return unshown{} }
	earlier := len(c.lease.runs)
	run, err := c.extract(ctx, spec, progress)
	if ctx.Err() != nil && len(c.lease.runs) > earlier {
		c.stop(context.WithoutCancel(ctx), c.lease.runs[earlier], "its client has read the images")
	}
	return run, err
}

// unshown is progress that nobody is told of.
type unshown struct{}

func (unshown) Set(int, int) {}
func (unshown) Close()       {}

// extract is newjob.Config.Extract.
func (c Client) extract(ctx context.Context, spec *job.Spec, progress func(done, total int)) (storage.Bucket, error) {
	name, err := c.runShort(ctx, shortRun{kind: "trial", spec: spec, observe: countImages(progress)})
	if err != nil {
		return nil, err
	}
	return c.Storage(name), nil
}

// TimeWorkers runs a job on some workers of an idle cluster until it has timed enough steps, or for a minute more than twenty steps take.
func (c Client) TimeWorkers(ctx context.Context, spec *job.Spec, workers int, progress func(done, total int)) ([]recipe.Timing, error) {
	if c.lease == nil {
		c = c.withLease()
		defer c.Release(ctx)
	}
	var watch probe.Stopwatch
	complete, submitted := false, sync.OnceValue(time.Now)
	_, err := c.runShort(ctx, shortRun{kind: "probe", spec: spec, workers: workers, observe: func(r *api.Run) bool {
		timed, needed := watch.Add(r)
		progress(timed, needed)
		complete = timed == needed
		return complete || time.Since(submitted()).Seconds() > 60+20*r.StepSeconds
	}})
	if !complete {
		return nil, cmp.Or(err, errors.New("its workers made too few steps to time"))
	}
	return watch.Timings(), nil
}
