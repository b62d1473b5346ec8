package remote

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/internal/upload"
	"pupil/coordinator/job"
	"pupil/coordinator/newjob"
	"pupil/internal/app/extract"
	"pupil/internal/base/plain"
	"pupil/storage"
)

// planning is what the short runs share with which a cluster helps to plan a job.
type planning struct {
	runs []string // they are deleted only once the job is submitted, since their uploads and features would go with them
	sent map[upload.Model]string
}

// plan has the workers try a job's teachers and time its steps, if the cluster is idle and new enough. The caller must end the planning.
func (c *Client) plan(ctx context.Context, config *newjob.Config) {
	c.planning = &planning{sent: map[upload.Model]string{}}
	config.TimeWorkers = c.TimeWorkers
	if err := c.checkPlans(ctx); err == nil {
		config.Extract, config.FindFaces = c.extract, c.findFaces
	} else if ctx.Err() == nil {
		c.Notice(fmt.Sprintf("this machine plans the job without the cluster: %v", err))
	}
}

// checkPlans says why a cluster cannot run jobs with teacher.report now.
func (c Client) checkPlans(ctx context.Context) error {
	if err := c.checkMeasurable(ctx); err != nil {
		return err
	}
	info, err := c.API.Files().Storage(ctx)
	if err != nil {
		return err
	}
	spec, err := extract.Options{Train: info.URL, Teacher: job.Teacher{Model: info.URL}, DefaultSize: 224}.Job(extract.TeachConfig{})
	if err != nil {
		return err
	}
	if !info.Plans || c.refuses(ctx, RunName("trial"), spec) {
		return errors.New("some of its coordinators or workers are too old")
	}
	return nil
}

// refuses reports whether a coordinator could not read a job. The leader then refuses even a dry run.
func (c Client) refuses(ctx context.Context, name string, spec *job.Spec) bool {
	_, err := c.API.Submit(ctx, api.Submission{Run: name, Spec: spec, DryRun: true})
	said, ok := errors.AsType[*api.Error](err)
	return ok && said.Code == api.Refused
}

// endPlanning deletes the runs that have served it.
func (c *Client) endPlanning(ctx context.Context) {
	if c.planning == nil {
		return
	}
	for _, name := range c.planning.runs {
		c.Discard(ctx, name, "its job is planned")
	}
	c.planning = nil
}

// extract is newjob.Config.Extract.
func (c Client) extract(ctx context.Context, spec *job.Spec, progress func(done, total int)) (storage.Bucket, error) {
	name := RunName("trial")
	c.planning.runs = append(c.planning.runs, name) // also if the submission's answer is lost
	notice := c.Notice
	c.Notice = func(text string) {
		if !strings.HasPrefix(text, "uploaded dataset") { // only a sample
			notice(text)
		}
	}
	if _, err := c.Submit(ctx, api.Submission{Run: name, Spec: spec}); err != nil {
		return nil, err
	}
	return c.Storage(name), c.finish(ctx, name, progress)
}

// finish follows a run that takes no steps, and returns an error unless it finishes.
func (c Client) finish(ctx context.Context, name string, progress func(done, total int)) error {
	last, err := c.API.Follow(ctx, name, func(r *api.Run) {
		if r.Look != nil && r.Look.Seen > 0 {
			progress(r.Look.Seen, r.Look.Images)
		}
	})
	switch {
	case err != nil:
		return err
	case last == nil:
		return fmt.Errorf("run %s was deleted", name)
	case last.Phase != cluster.Finished:
		return fmt.Errorf("run %s %s: %s", name, last.Phase, plain.Line(last.Reason))
	}
	return nil
}
