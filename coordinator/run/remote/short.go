package remote

import (
	"context"
	"errors"
	"fmt"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/plan"
	"pupil/internal/base/plain"
	"pupil/internal/job"
)

const (
	quietWait    = 3 * time.Second  // a longer wait is explained to the user
	longestWait  = 30 * time.Second // for workers, as when another client's short run has them
	stopPatience = 30 * time.Second // for a run to stop
)

// shortRun is work that a cluster does for a client who plans a job.
type shortRun struct {
	kind    string // begins the run's name
	spec    *job.Spec
	workers int  // exactly so many; 0: all that are free
	waits   bool // this machine cannot do the work instead, so the run waits for workers however long that takes

	observe func(*api.Run) (enough bool) // sees each change, and may end the run early
}

// runShort submits a short run, and follows it until it has finished or done enough. The run's files stay until the client's lease ends.
// The error wraps newjob.ErrNoWorkers if the run would have to wait.
func (c Client) runShort(ctx context.Context, run shortRun) (name string, err error) {
	if !run.waits {
		if err := c.checkFree(ctx); err != nil { // before anything is uploaded
			return "", err
		}
	}
	name = RunName(run.kind)
	c.lease.runs = append(c.lease.runs, name) // also if the submission's answer is lost
	if _, err := c.submit(ctx, api.Submission{Run: name, Spec: run.spec, MinWorkers: run.workers, MaxWorkers: run.workers}, true); err != nil {
		return "", err
	}
	defer c.stop(ctx, name, "its client no longer needs it")
	done, wait := errors.New("done"), waiting{notice: c.Notice, endless: run.waits}
	if c.Waiting != nil {
		wait.notice = c.Waiting
	}
	err = c.API.Watch(ctx, func(s *api.Status) error {
		switch r := s.Find(name); {
		case r == nil:
			return fmt.Errorf("%w: run %s was deleted, as happens when this machine is out of reach for a minute", plan.ErrNoWorkers, name)
		case run.observe(r) || r.Phase == cluster.Finished:
			return done
		case c.staysCancelled(r) != nil:
			return c.staysCancelled(r)
		case r.Phase.Over():
			return fmt.Errorf("run %s %s: %s", name, r.Phase, plain.Line(r.Reason))
		default:
			return wait.check(s, r)
		}
	})
	if !errors.Is(err, done) {
		return "", err
	}
	if d, _ := c.Find(ctx, name); d != nil { // the plan does not depend on it
		c.watch.Include(d.Timeline)
	}
	return name, nil
}

// countImages returns a shortRun.observe that reports how many images are done.
func countImages(progress func(done, total int)) func(*api.Run) bool {
	return func(r *api.Run) bool {
		if r.Look != nil && r.Look.Seen > 0 {
			progress(r.Look.Seen, r.Look.Images)
		}
		return false
	}
}

// checkFree returns an error if a new short run would have no workers, or come after a user's run.
func (c Client) checkFree(ctx context.Context) error {
	s, err := c.API.Status(ctx)
	if err != nil {
		return err
	}
	return obstacle(s, "")
}

// obstacle returns an error if the cluster has no workers, or a user's run is ahead of the run of a name.
func obstacle(s *api.Status, name string) error {
	if len(s.Workers) == 0 {
		return fmt.Errorf("%w: the cluster has none at the moment", plan.ErrNoWorkers)
	}
	for _, r := range s.Runs {
		if r.Run == name {
			break
		}
		if !r.Phase.Over() && !r.Short() {
			return fmt.Errorf("%w: the cluster is busy with run %s", plan.ErrNoWorkers, r.Run)
		}
	}
	return nil
}

// waiting tells the user why a short run makes no progress, and decides when to give it up.
type waiting struct {
	notice  func(text string)
	endless bool

	since time.Time // by the leader's clock; zero: the run is not waiting
	said  string
}

// check returns an error if the run is to be given up. It needs no timer, because each heartbeat of a worker brings a new status.
func (w *waiting) check(s *api.Status, r *api.Run) error {
	if r.Phase != cluster.Waiting && !r.Stalled {
		w.since = time.Time{}
		return nil
	}
	if w.since.IsZero() {
		w.since = s.Time
	}
	waited, why := s.Time.Sub(w.since), plain.Line(r.Reason)
	if r.WaitsFor != "" { // without the estimate, which changes all the time
		why = "run " + r.WaitsFor + " has the workers"
	}
	switch err := obstacle(s, r.Run); {
	case r.Stalled:
	case err != nil && !w.endless:
		return err
	case err != nil:
		why = err.Error()
	case waited > longestWait && !w.endless:
		return fmt.Errorf("%w after %s: %s", plan.ErrNoWorkers, longestWait, why)
	}
	if why != w.said && (waited > quietWait || len(s.Workers) == 0) {
		w.said = why
		w.notice(fmt.Sprintf("waiting for run %s: %s", r.Run, why))
	}
	return nil
}
