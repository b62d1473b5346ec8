//go:build training

package testcluster_test

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestTrain: the same command continues after a kill in either phase, and gives the student that its job gives in one go.
func TestTrain(t *testing.T) {
	t.Parallel()
	const (
		short = " --set steps=60 --set student.width=0.25 --set checkpoint.every=10 --json"
		train = "train few out --minutes 0.1 --teacher none --start-from none" + short
	)
	folder := clothes(t, 10)
	command := func(args string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, strings.Fields(args)...)
		cmd.Dir = folder
		return cmd
	}
	do := func(args string, code int) string {
		t.Helper()
		cmd := command(args)
		said, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != code {
			t.Fatalf("%s: %v, want exit code %d\n%s", args, err, code, said)
		}
		return string(said)
	}
	signalAt(t, command(train), "layout", os.Interrupt)
	signalAt(t, command(train), "layout", os.Kill)
	signalAt(t, command(train), "step 12 of", os.Interrupt)
	signalAt(t, command(train), "step 39 of", os.Kill)

	hash := regexp.MustCompile(`"weights_sha256": "\w{64}"`).FindStringSubmatch(do("run out/job/job.yaml --storage whole"+short, 0))[0]
	expect(t, do(train+" --workers 2", 0), hash, `"job": "out"`, `"held_out": 100`)
	testfile.Read(t, filepath.Join(folder, "out/student/config.json"))
	if again := do(train, 0); !strings.Contains(again, hash) || strings.Contains(again, "run folder") {
		t.Errorf("a finished training does more than report:\n%s", again)
	}
	if job := testfile.Read(t, filepath.Join(folder, "out/job/job.yaml")); regexp.MustCompile("cooldown|keep_best").Match(job) {
		t.Errorf("the user's test images make a choice:\n%s", job)
	}

	expect(t, do(train+" --hold-out 0", 2), "started with --minutes=0.1 .* not with --hold-out=0 ")
	expect(t, do(train+" --set seed=5", 2), "seed: was 1, now 5")
	if err := os.RemoveAll(filepath.Join(folder, "few/test/0")); err != nil {
		t.Fatal(err)
	}
	expect(t, do(train, 2), "images or their labels differ", "coordinator update out few")
	if err := os.RemoveAll(filepath.Join(folder, "out/student")); err != nil {
		t.Fatal(err)
	}
	expect(t, do(train, 2), "images or their labels differ", "coordinator run out/job/job.yaml --storage out --resume")
}

// signalAt runs a command, and signals it at the first message with some text. It may have gone further by then, or never say it.
func signalAt(t *testing.T, cmd *exec.Cmd, text string, signal os.Signal) {
	t.Helper()
	messages, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(messages); lines.Scan(); {
		if signal != nil && strings.Contains(lines.Text(), text) {
			_ = cmd.Process.Signal(signal)
			signal = nil
		}
	}
	_ = cmd.Wait()
}

// TestTrainIsBrief: train prints about twelve lines, logs the rest, and names update when it is repeated with more images.
func TestTrainIsBrief(t *testing.T) {
	t.Parallel()
	const train = "train few out --minutes 0.1 --teacher none --start-from none --set steps=60 --set student.width=0.25"
	folder := clothes(t, 10)
	said := func(args string) string {
		cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, strings.Fields(args)...)
		cmd.Dir = folder
		out, _ := cmd.CombinedOutput() // the text tells what has failed
		return string(out)
	}
	details := regexp.MustCompile(`\bpid\b|\bnats\b|\bloss\b|SHA-256|sha256`)

	brief := said(train)
	expect(t, brief, `100 images for training, in 10 classes`, `student +[\d.]+% right`, `on 100 held-out images`, `Details: out/train.log`, `worker predict out/student `)
	lines := regexp.MustCompile(`(?m)^.+$`).FindAllString(regexp.MustCompile(`(?m)^(step \d+ of|evaluating the).*$`).ReplaceAllString(brief, ""), -1) // a terminal has one line of progress
	if len(lines) > 14 || details.MatchString(brief) || strings.Count(brief, "±")+strings.Count(brief, "% to ") != 1 {
		t.Errorf("train says too much, in %d lines:\n%s", len(lines), brief)
	}
	for what, text := range map[string]string{"the log": string(testfile.Read(t, filepath.Join(folder, "out", "train.log"))), "--verbose": said(train + " --verbose")} {
		if !details.MatchString(text) {
			t.Errorf("%s lacks the details:\n%s", what, text)
		}
	}

	more, _ := filepath.Glob(filepath.Join(folder, "many", "*"))
	if err := os.Rename(more[0], filepath.Join(folder, "few", "train", "0", filepath.Base(more[0]))); err != nil {
		t.Fatal(err)
	}
	expect(t, said(train), "coordinator update out few")
}
