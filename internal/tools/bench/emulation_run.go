//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/base/sleep"
)

// workerTimeout is the usual one. It is slowed too, since heartbeats may wait long behind gradients on a slowed link.
const workerTimeout = 3 * time.Second

// serve returns the command line of the emulation's coordinator. Its backoff is slowed too, or it would judge the workers by a few steps.
func (e *emulation) serve(c *ownCluster, listen string, workers int) []string {
	backoff := e.slowed(workers, cluster.DefaultConfig().Backoff)
	return e.coordinator.Command(append(c.serve(listen, e.slowed(workers, workerTimeout)), "--worker-backoff", backoff.String()))
}

// pupilRun is a job on a cluster of its own.
type pupilRun struct {
	*ownCluster
	workers []*os.Process
	poll    time.Duration
	step    int
}

// start starts a cluster on the first machines, in a new folder below another. The result may need closing even after an error.
func (e *emulation) start(ctx context.Context, below, program string, workers int, environment ...string) (*pupilRun, error) {
	folder, err := os.MkdirTemp(below, "")
	if err != nil {
		return nil, err
	}
	listen, r := e.coordinator.Address+":7070", &pupilRun{poll: e.slowed(workers, time.Millisecond)}
	if r.ownCluster, err = newCluster(ctx, folder, listen, environment...); err != nil {
		return nil, err
	}
	if _, err := r.launch(e.serve(r.ownCluster, listen, workers)); err != nil {
		return r, err
	}
	for i, m := range e.machines[:workers] {
		p, err := r.launch(m.cpu.command(m.Command([]string{program, "join", "--threads", fmt.Sprint(e.cores), "--id", fmt.Sprint("worker-", i)})))
		if err != nil {
			return r, err
		}
		r.workers = append(r.workers, p)
	}
	return r, nil
}

// submit starts a job on all workers, with some overrides.
func (r *pupilRun) submit(file string, sets []string) error {
	argv := []string{"bin/coordinator", "submit", file, "--upload=false", "--evaluate=false", "--patience=1m", fmt.Sprint("--min-workers=", len(r.workers))}
	for _, set := range sets {
		argv = append(argv, "--set", set)
	}
	_, err := r.launch(argv)
	return err
}

func (r *pupilRun) advance(ctx context.Context) (int, error) {
	for {
		runs, err := r.client.Runs(ctx)
		if len(r.failures) > 0 {
			err = <-r.failures
		}
		if err != nil {
			return 0, err
		}
		for _, run := range runs { // none until it is submitted
			if run.Phase != cluster.Waiting && run.Phase != cluster.Running {
				return 0, fmt.Errorf("the run is %s: %s", run.Phase, run.Reason)
			}
			if n := run.Step - r.step; n > 0 {
				r.step = run.Step
				return n, nil
			}
		}
		if err := sleep.For(ctx, r.poll); err != nil {
			return 0, err
		}
	}
}
