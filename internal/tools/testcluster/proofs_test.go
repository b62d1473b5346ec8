//go:build integration

package testcluster_test

import (
	"os"
	"strconv"
	"syscall"
	"testing"

	"pupil/internal/tools/testcluster"
)

// Proof 1: the weights, m and d do not depend on the number of workers, nor on their threads. With 3 workers the 8 lanes
// are shared unevenly; with 9 one has none.
func TestSameWeightsForAnyCluster(t *testing.T) {
	t.Parallel()
	const steps = 12
	var want string
	for _, c := range []struct{ workers, threads int }{{1, 1}, {1, 2}, {2, 1}, {2, 2}, {3, 1}, {9, 1}} {
		s := testcluster.Run(t, demo, short(t, steps, "--set", "batch=16", "--workers", strconv.Itoa(c.workers),
			"--threads", strconv.Itoa(c.threads))...)
		if s.Steps != steps || len(s.WeightsSHA256) != 64 {
			t.Fatalf("%d workers: summary %+v", c.workers, s)
		}
		if want == "" {
			want = s.WeightsSHA256
		}
		if s.WeightsSHA256 != want {
			t.Errorf("%d workers with %d threads: weights %.16s, want %.16s", c.workers, c.threads, s.WeightsSHA256, want)
		}
	}
	other := testcluster.Run(t, demo, short(t, steps, "--workers", "2", "--set", "batch=16", "--set", "seed=2")...)
	if other.WeightsSHA256 == want {
		t.Error("another seed gave the same weights")
	}
}

// Proof 2: stopped by Ctrl-C and resumed with another number of workers, a run gives the same weights: here with a loss of several terms,
// moments of the teacher, projection, average and effective rank.
func TestResumeGivesTheSameWeights(t *testing.T) {
	t.Parallel()
	const steps = 12
	want := testcluster.Run(t, demo, short(t, steps, append(pooled, "--workers", "1")...)...)
	if rank := want.Health["effective_rank"]; rank < 1 || rank > 64 {
		t.Errorf("effective rank %v of 64 images", rank)
	}
	args := short(t, steps, append(pooled, "--workers", "2")...)
	first := testcluster.Start(t, demo, args...)
	waitForStep(t, first, 2)
	if err := first.Cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	stopped, messages, code := first.Wait(t)
	if code != 1 || stopped.Outcome != "stopped" {
		t.Fatalf("after Ctrl-C: exit code %d, summary %+v\n%s", code, stopped, messages)
	}
	expect(t, messages, "--resume")
	got := testcluster.Run(t, demo, append(args[:len(args)-1:len(args)-1], "3", "--resume")...)
	if got.WeightsSHA256 != want.WeightsSHA256 || got.Health["effective_rank"] != want.Health["effective_rank"] {
		t.Errorf("resumed with 3 workers: weights %.16s and rank %v, want %.16s and %v", got.WeightsSHA256,
			got.Health["effective_rank"], want.WeightsSHA256, want.Health["effective_rank"])
	}
}

// Proof 6: a worker that is killed does no harm. The others continue with its lanes, a new process starts in its
// place, and the weights are those of the quiet run. When none is left and none shall follow, the job ends with a clear
// message, and can be resumed.
func TestKilledWorker(t *testing.T) {
	t.Parallel()
	const steps = 30
	want := quiet(t, shortened(steps)...)

	job := testcluster.Start(t, demo, short(t, steps, "--workers", "3")...)
	pid := workerPID(t, job, "worker-1 started")
	waitForStep(t, job, 7)
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	got, messages, code := job.Wait(t)
	if code != 0 || got.Steps != steps || got.WeightsSHA256 != want {
		t.Errorf("with a worker killed: exit code %d, %d steps, weights %.16s; want 0, %d, %.16s\n%s", code, got.Steps,
			got.WeightsSHA256, steps, want, messages)
	}
	expect(t, messages, `worker-1: .*killed by signal 9`) // whoever has seen it first
	expect(t, messages, `generation 2: 8 lanes on 2 workers`)
	expect(t, messages, `(?s)worker-1 started.*worker-1 started`)

	args := short(t, steps, "--workers", "1", "--respawn", "0")
	job = testcluster.Start(t, demo, args...)
	pid = workerPID(t, job, "worker-0 started")
	waitForStep(t, job, 7)
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if _, messages, code = job.Wait(t); code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	expect(t, messages, `no workers are left; worker-0: .*killed by signal 9`)
	expect(t, messages, `--resume`)
	resumed := testcluster.Run(t, demo, append(args, "--resume")...)
	if resumed.Steps != steps || resumed.WeightsSHA256 != want {
		t.Errorf("resumed: %d steps, weights %.16s; want %d, %.16s", resumed.Steps, resumed.WeightsSHA256, steps, want)
	}
}
