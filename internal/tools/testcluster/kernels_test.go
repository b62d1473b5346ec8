//go:build cluster

package testcluster_test

import (
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/kernel"
	"pupil/internal/tools/testcluster"
)

// TestOtherKernels resumes a run of generic kernels. Workers adopt them, unless they were given others.
func TestOtherKernels(t *testing.T) {
	t.Parallel()
	flags := []string{"--workers", "1", "--set", "batch=16"}
	args := short(t, 8, flags...)
	b := testcluster.Build(t).With(genericKernels)
	want := b.Run(t, demo, short(t, 8, flags...)...)
	job := b.Start(t, testcluster.Root(), demo, args...)
	waitForStep(t, job, 1)
	if err := job.Cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if s, messages, _ := job.Wait(t); s.Outcome != "stopped" {
		t.Fatalf("summary %+v\n%s", s, messages)
	}
	args = append(args, "--resume")
	if kernel.Name() != "generic" { // this machine has others
		_, messages, code := b.With("PUPIL_KERNEL="+kernel.Name()).Start(t, testcluster.Root(), demo, args...).Wait(t)
		if code != 1 {
			t.Errorf("exit code %d, want 1", code)
		}
		expect(t, messages, "written with generic kernels.*PUPIL_KERNEL")
	}
	if got := b.With("PUPIL_KERNEL=auto").Run(t, demo, args...); got.WeightsSHA256 != want.WeightsSHA256 {
		t.Errorf("weights %.16s, want %.16s", got.WeightsSHA256, want.WeightsSHA256)
	}
}

// TestSharedKernels starts a run with a worker that has only generic kernels. The run keeps them when that worker is replaced and when it is
// resumed, and the next run has the best again.
func TestSharedKernels(t *testing.T) {
	t.Parallel()
	b := testcluster.Build(t).With("PUPIL_KERNEL=auto")
	u := &upgrade{testcluster.StartClusterOf(t, b, 1), t, map[string]*testcluster.Process{}}
	u.workers["w0"], u.workers["w1"] = u.StartWorker("w0"), u.StartWorker("w1", "--kernel", "generic")
	submit := func(flags ...string) {
		u.JSON(new(any), append(append([]string{"submit", demo, "--workers", "2"}, flags...), endless...)...)
	}
	stop := func(run string, index int) (folder string, step int) {
		s := until(t, u.Cluster, func(s status) bool { return len(s.Runs) > index && len(s.Runs[index].Checkpoints) > 0 })
		u.Do("cancel", run)
		until(t, u.Cluster, func(s status) bool { return s.Runs[index].Phase == "stopped" })
		steps := s.Runs[index].Checkpoints
		return filepath.Join(u.Folder, "runs", run), steps[len(steps)-1]
	}
	submit("--run", "one")
	u.goesOn("at its beginning")
	u.worker("w1", b)
	folder, step := stop("one", 0)
	t.Run("generic", func(t *testing.T) { asUndisturbed(t, b.With(genericKernels), folder, step) })
	submit("--run", "one", "--resume")
	u.goesOn("after it is resumed")
	stop("one", 0)
	submit("--run", "two")
	folder, step = stop("two", 1)
	asUndisturbed(t, b, folder, step)
}
