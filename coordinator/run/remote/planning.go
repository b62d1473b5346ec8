package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/coordinator/plan/probe"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/released"
	"pupil/internal/job"
	"pupil/internal/ops/phases"
	"pupil/internal/teach/extract"
	"pupil/storage"
	"pupil/storage/served"
)

// errOlder says that a cluster cannot run some kind of short run.
var errOlder = errors.New("some of the cluster's coordinators or workers need an upgrade")

// Plan lets the workers try a job's teachers, find its faces and time its steps, as far as they are new enough. The client's SubmitPlanned or Release must follow.
func (c *Client) Plan(ctx context.Context, config *plan.Config) {
	if c.watch == nil {
		c.watch = new(phases.Stopwatch)
	}
	config.Stopwatch = c.watch
	c.PrepareFaces(config)
	config.ForCluster, config.TimeWorkers = true, c.TimeWorkers
	c.NoteOlder(ctx, config)
	if _, _, err := c.checkPlans(ctx); err == nil {
		config.Extract, config.FindFaces = c.extract, c.findFaces
	} else if ctx.Err() == nil {
		c.Notice(fmt.Sprintf("this machine plans the job without the cluster: %v", err))
	}
}

// currentStorage describes the cluster's storage, or returns errOlder if the workers cannot use uploads.
func (c Client) currentStorage(ctx context.Context) (*served.Storage, error) {
	info, err := c.API.Files().Storage(ctx)
	if err == nil && (info == nil || info.Older) {
		return nil, errOlder
	}
	return info, err
}

// checkPlans says why a cluster cannot run jobs with teacher.report. If it can, it returns the cluster's storage and such a job, for dry runs.
func (c Client) checkPlans(ctx context.Context) (*served.Storage, *job.Spec, error) {
	info, err := c.currentStorage(ctx)
	if err != nil {
		return nil, nil, err
	}
	spec, err := extract.Options{Train: info.URL, Teacher: job.Teacher{Model: info.URL}, DefaultSize: 224}.Job(extract.TeachConfig{})
	if err == nil && (!info.Plans || c.refuses(ctx, RunName("trial"), spec)) {
		err = errOlder
	}
	return info, spec, err
}

// NoteOlder tells the planner which job keys some coordinator or worker lacks.
func (c Client) NoteOlder(ctx context.Context, config *plan.Config) {
	known, _ := c.API.Files().JobKeys(ctx) // a cluster that does not answer counts as old
	if config.Lacking = released.Unknown(job.Added(), "", known); known == nil {
		config.Lacking = released.After(c.oldestRelease(ctx), job.Added())
	}
}

// oldestRelease finds that of a cluster whose leader cannot list its job keys, as far as planning tells releases apart.
func (c Client) oldestRelease(ctx context.Context) string {
	info, spec, err := c.checkPlans(ctx)
	if err != nil {
		return "0.4.0"
	}
	if spec.Student.TrainSize, spec.WideStatistics = spec.Student.Size, true; !info.Views || c.refuses(ctx, RunName("trial"), spec) {
		return "0.6.0"
	}
	if spec.Teacher.Patches = 1; !info.Patches || c.refuses(ctx, RunName("trial"), spec) {
		return "0.7.0"
	}
	return "0.8.0"
}

// refuses reports whether a coordinator could not read a job. The leader then refuses even a dry run.
func (c Client) refuses(ctx context.Context, name string, spec *job.Spec) bool {
	_, err := c.API.Submit(ctx, api.Submission{Run: name, Spec: spec, DryRun: true})
	said, ok := errors.AsType[*api.Error](err)
	return ok && said.Code == api.Refused
}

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
	if _, err := c.currentStorage(ctx); err != nil {
		return nil, err
	}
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
