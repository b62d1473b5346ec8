//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"slices"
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

// pupilRun is a job on a cluster of its own, as one run or as several.
type pupilRun struct {
	*ownCluster
	workers []*os.Process
	poll    time.Duration
	steps   []int // of each run, in the order of their submission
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

// submit starts a job with some overrides, so many times. The runs get equal shares of the workers.
func (r *pupilRun) submit(file string, sets []string, runs int) error {
	each := len(r.workers) / runs
	argv := []string{"bin/coordinator", "submit", file, "--upload=false", "--evaluate=false", "--patience=1m", fmt.Sprint("--min-workers=", each), fmt.Sprint("--max-workers=", each)}
	for _, set := range sets {
		argv = append(argv, "--set", set)
	}
	r.steps = make([]int, runs)
	for range runs {
		if _, err := r.launch(argv); err != nil {
			return err
		}
	}
	return nil
}

// pass waits until each run has made some more steps. It returns how many they have made on average, which may be more.
func (r *pupilRun) pass(ctx context.Context, steps int) (passed float64, err error) {
	for from := slices.Clone(r.steps); ; {
		if err := r.readSteps(ctx); err != nil {
			return 0, err
		}
		least, sum := steps, 0
		for i, step := range r.steps {
			least, sum = min(least, step-from[i]), sum+step-from[i]
		}
		if least == steps {
			return float64(sum) / float64(len(from)), nil
		}
		if err := sleep.For(ctx, r.poll); err != nil {
			return 0, err
		}
	}
}

func (r *pupilRun) readSteps(ctx context.Context) error {
	runs, err := r.client.Runs(ctx)
	if len(r.failures) > 0 {
		return <-r.failures
	}
	for i, run := range runs { // none until they are submitted
		if run.Phase != cluster.Waiting && run.Phase != cluster.Running {
			return fmt.Errorf("the run is %s: %s", run.Phase, run.Reason)
		}
		r.steps[i] = run.Step
	}
	return err
}
