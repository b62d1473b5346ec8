//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/authority"
	"pupil/coordinator/cluster"
	"pupil/coordinator/recipe"
	"pupil/internal/base/sleep"
)

// pupilRun is a job on a cluster of its own.
type pupilRun struct {
	client *api.Client
	poll   time.Duration
	step   int

	environment []string
	kill        context.CancelFunc
	running     sync.WaitGroup
	failures    chan error
}

func (b *scaleOut) startPupil(ctx context.Context, workers, rank int) (trainingRun, error) {
	folder, err := os.MkdirTemp(b.folder, "")
	if err != nil {
		return nil, err
	}
	host := b.machines.coordinator
	listen, token := host.Address+":7070", fmt.Sprintf("%x", authority.NewSecret())
	r := &pupilRun{poll: b.machines.slowed(workers, time.Millisecond), failures: make(chan error, workers+2)}
	r.environment = append(os.Environ(), "XDG_CONFIG_HOME="+folder, "PUPIL_TOKEN="+token, "PUPIL_COORDINATOR=http://"+listen)
	if r.client, err = api.NewClient(api.Config{Addresses: []string{"http://" + listen}, Token: token, Patience: time.Minute}); err != nil {
		return nil, err
	}
	ctx, r.kill = context.WithCancel(ctx)
	// The ring uses TLS even with --insecure. Heartbeats may wait long behind gradients on a slowed link.
	if _, err := r.launch(ctx, host.Command([]string{
		"bin/coordinator", "serve", "--insecure", "--listen", listen, "--data", filepath.Join(folder, "data"), "--data-plane", "mesh",
		"--worker-timeout", b.machines.slowed(workers, 3*time.Second).String(),
	})); err != nil {
		return r, err
	}
	for i, m := range b.machines.machines[:workers] {
		pid, err := r.launch(ctx, m.Command([]string{"bin/worker", "join", "--threads", "1", "--id", fmt.Sprint("worker-", i)}))
		if err == nil {
			err = m.cpu.add(pid)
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
	_, err = r.launch(ctx, submit)
	return r, err
}

// launch starts a program, and returns its process ID. If it fails later, advance says so.
func (r *pupilRun) launch(ctx context.Context, argv []string) (int, error) {
	var messages bytes.Buffer
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env, cmd.Stderr = r.environment, &messages
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	r.running.Go(func() {
		if err := cmd.Wait(); err != nil {
			r.failures <- fmt.Errorf("%s: %w\n%s", cmd, err, messages.Bytes()[max(0, messages.Len()-1000):])
		}
	})
	return cmd.Process.Pid, nil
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

func (r *pupilRun) close() {
	r.client.Close()
	r.kill()
	r.running.Wait()
}
