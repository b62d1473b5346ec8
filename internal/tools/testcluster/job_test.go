//go:build cluster

package testcluster_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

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
