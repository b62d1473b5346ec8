//go:build cluster

package testcluster_test

import (
	"context"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/internal/base/sleep"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// throttle lets processes compute for only a tenth of the time, until release is called.
func throttle(t *testing.T, all ...*testcluster.Process) (release func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var throttling sync.WaitGroup
	hold := func(signal syscall.Signal, d time.Duration) {
		for _, p := range all {
			_ = p.Cmd.Process.Signal(signal) // the test notices a process that has ended
		}
		_ = sleep.For(ctx, d)
	}
	throttling.Go(func() {
		for ctx.Err() == nil {
			hold(syscall.SIGSTOP, 180*time.Millisecond)
			hold(syscall.SIGCONT, 20*time.Millisecond)
		}
	})
	return func() { cancel(); throttling.Wait() }
}

// TestClusterEndsOnTime: the coordinator shortens a run whose workers have slowed down, although its client has left. The same command resumes that run,
// and leaves a job file that gives its student on one machine. The test times the workers, so it is not parallel.
func TestClusterEndsOnTime(t *testing.T) {
	folder := clothes(t, 60)
	out := filepath.Join(folder, "out")
	c := testcluster.StartCoordinators(t, 1, "--worker-timeout", "30s")
	workers := []*testcluster.Process{c.StartWorker("w0"), c.StartWorker("w1")}
	awaitWorkers(c, 2)
	train := []string{"train", filepath.Join(folder, "few"), out, "--for-cluster", "--run", "late", "--minutes", "0.6", "--teacher", "none", "--start-from", "none"}
	c.Begin("submitted as late", train...).Kill()
	await := func(ok func(*api.Run) bool) (r *api.Run) {
		c.Watch(func(line []byte) bool {
			var s api.Status
			testfile.JSON(t, line, &s)
			r = s.Find("late")
			return r.Phase.Over() || ok(r)
		})
		return r
	}
	planned := await(func(r *api.Run) bool { return r.StepSeconds > 0 })
	release := throttle(t, workers...)
	retimed := await(func(r *api.Run) bool { return r.Digest != planned.Digest && r.Total > 0 && r.Total != planned.Total })
	c.JSON(new(api.Run), "cancel", "late")
	release()
	stopped := await(func(*api.Run) bool { return false })
	if retimed.Total >= planned.Total || stopped.Step >= retimed.Total {
		t.Fatalf("planned: %+v\nretimed: %+v\nstopped: %+v", planned, retimed, stopped)
	}

	var s evaluate.Summary
	c.JSON(&s, train...)
	file := filepath.Join(out, "job", plan.File)
	spec, err := job.Load(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	if s.Steps != retimed.Total || s.JobDigest != retimed.Digest || spec.Digest() != retimed.Digest {
		t.Errorf("the run was retimed to %d steps; its job file has %+v, and its summary is %+v", retimed.Total, spec.Retime, s)
	}
	if again := testcluster.Run(t, file, "--storage", filepath.Join(folder, "again")); again.WeightsSHA256 != s.WeightsSHA256 {
		t.Errorf("the job file gives the weights %s, and the cluster gave %s", again.WeightsSHA256, s.WeightsSHA256)
	}
}
