//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"pupil/coordinator/cluster"
	"pupil/coordinator/recipe"
	"pupil/internal/base/sleep"
)

// workerTimeout is the usual one. It is slowed too, since heartbeats may wait long behind gradients on a slowed link.
const workerTimeout = 3 * time.Second

// pupilRun is a job on a cluster of its own.
type pupilRun struct {
	*ownCluster
	poll time.Duration
	step int
}

func (b *scaleOut) startPupil(ctx context.Context, workers, rank int) (trainingRun, error) {
	folder, err := os.MkdirTemp(b.folder, "")
	if err != nil {
		return nil, err
	}
	host := b.machines.coordinator
	listen, r := host.Address+":7070", &pupilRun{poll: b.machines.slowed(workers, time.Millisecond)}
	if r.ownCluster, err = newCluster(ctx, folder, listen); err != nil {
		return nil, err
	}
	if _, err := r.launch(host.Command(r.serve(listen, b.machines.slowed(workers, workerTimeout)))); err != nil {
		return r, err
	}
	for i, m := range b.machines.machines[:workers] {
		p, err := r.launch(m.Command([]string{"bin/worker", "join", "--threads", "1", "--id", fmt.Sprint("worker-", i)}))
		if err == nil {
			err = m.cpu.add(p.Pid)
		}
		if err != nil {
			return r, err
		}
	}
	submit := []string{"bin/coordinator", "submit", b.file, "--upload=false", "--evaluate=false", "--patience=1m", fmt.Sprint("--min-workers=", workers)}
	projection := rank * recipe.ProjectionRank / recipe.GradientRank
	for _, o := range append(b.overrides(workers), fmt.Sprint("gradient_rank=", rank), fmt.Sprint("projection_rank=", projection)) {
		submit = append(submit, "--set", o)
	}
	_, err = r.launch(submit)
	return r, err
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
