//go:build e2e

package testcluster_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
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

// TestDataPlanes: the weights do not depend on the way of the sums either, through three generations with credentials of their
// own. How many steps these take depends on the machine, so the run goes on until it is stopped. Its learning rate is constant, which
// makes it comparable with a run that ends at that step.
func TestDataPlanes(t *testing.T) {
	t.Parallel()
	const endless = 1_000_000
	args := func(t *testing.T, steps int, flags ...string) []string {
		return short(t, steps, append(flags, "--workers", "3", "--set", "schedule={name: constant, warmup: 0}", "--set", "collapse.used_classes=0")...)
	}
	for plane, flags := range map[string][]string{"local": nil, "mesh": {"--data-plane", "mesh"}} {
		t.Run(plane, func(t *testing.T) {
			job := testcluster.Start(t, demo, args(t, endless, flags...)...)
			pid := workerPID(t, job, "worker-1 started")
			waitForStep(t, job, 1)
			if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			waitForLine(t, job, "to take in worker-1")
			waitForLine(t, job, "worker-1: has the state of step")
			if err := job.Cmd.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
			got, messages, _ := job.Wait(t)
			if got.Outcome != "stopped" {
				t.Fatalf("summary %+v\n%s", got, messages)
			}
			if want := testcluster.Run(t, demo, args(t, got.Steps, "--data-plane", "broker")...); got.WeightsSHA256 != want.WeightsSHA256 {
				t.Errorf("after %d steps: weights %.16s, want %.16s\n%s", got.Steps, got.WeightsSHA256, want.WeightsSHA256, messages)
			}
			log := testfile.Read(t, filepath.Join(got.Folder, "logs", "worker-0.log"))
			for _, generation := range []string{"1", "2", "3"} {
				expect(t, string(log), "msg=training.* generation="+generation+" .*data_plane="+plane)
			}
		})
	}
}

// pooled is a loss of several terms over two heads: mutual information of standardised pooled features in permuted groups
// through a projection, alongside L2, KL and labels, with a ramp, an average of the weights and nested views.
var pooled = []string{
	"--set", `loss=[{features: pooled, feature_groups: 16, feature_order: permuted, posterior: mixture},
		{name: l2, features: pooled, ramp: {from: 0, end: 0.5}}, {name: kl}, {name: cross_entropy, weight: 0.1}]`,
	"--set", "average.decay=0.9", "--set", "optimizer.clip_norm=1", "--set", "views.policy=nested", "--set", "health.rank_every=4",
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

// workerPID is the process of a line of the messages.
func workerPID(t *testing.T, job *testcluster.Job, text string) int {
	t.Helper()
	line := waitForLine(t, job, text)
	pid, err := strconv.Atoi(regexp.MustCompile(`pid[ =](\d+)`).FindStringSubmatch(line)[1])
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

// TestInterruptedEvaluation stops the evaluation that follows the training; --resume makes it, and trains no more.
func TestInterruptedEvaluation(t *testing.T) {
	t.Parallel()
	args := append(short(t, 3, "--workers", "2"), "--set", "dataset.test=fashion-mnist/test", "--set", "evaluate.bank=200", "--set", "evaluate.baselines=false")
	job := testcluster.Start(t, demo, args...)
	waitForLine(t, job, "evaluating")
	if err := job.Cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	trained, messages, code := job.Wait(t)
	if code != 1 || trained.Steps != 3 || len(trained.WeightsSHA256) != 64 || trained.KNN.Student != nil {
		t.Errorf("exit code %d, want 1; summary %+v\n%s", code, trained, messages)
	}
	expect(t, messages, "evaluation was interrupted.*--resume")
	s := testcluster.Run(t, demo, append(args, "--resume")...)
	if s.Steps != 3 || s.KNN.Student == nil || s.Loss == 0 || len(s.WeightsSHA256) != 64 {
		t.Errorf("resumed: %+v", s)
	}
}

// TestReaderGone ends the reader of a run's messages, as Ctrl-C ends a tee, and hangs up: the run saves and ends as always.
func TestReaderGone(t *testing.T) {
	t.Parallel()
	messages, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer messages.Close()
	args := short(t, 1000, "--workers", "1")
	cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, append([]string{"run", demo, "--json"}, args...)...)
	var result bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = testcluster.Root(), &result, out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	out.Close()
	for lines := bufio.NewScanner(messages); lines.Scan() && !strings.Contains(lines.Text(), "step 1 of"); {
	}
	messages.Close()
	end := syscall.SIGHUP
	if signal.Ignored(end) { // under nohup; the run inherits it
		end = syscall.SIGTERM
	}
	if err := cmd.Process.Signal(end); err != nil {
		t.Fatal(err)
	}
	err = cmd.Wait()
	var s testcluster.Summary
	if e := json.Unmarshal(result.Bytes(), &s); e != nil || s.Outcome != "stopped" || len(s.WeightsSHA256) != 64 {
		t.Errorf("summary %+v (%v), end %v", s, e, err)
	}
	if code := cmd.ProcessState.ExitCode(); code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
}

func waitForStep(t *testing.T, j *testcluster.Job, step int) {
	t.Helper()
	waitForLine(t, j, fmt.Sprintf("step %d of", step))
}

// waitForLine returns the first line of a job's messages that contains text.
func waitForLine(t *testing.T, j *testcluster.Job, text string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	line, err := j.WaitFor(ctx, text)
	if err != nil {
		t.Fatal(err)
	}
	return line
}
