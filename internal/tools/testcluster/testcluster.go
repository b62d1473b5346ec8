// Package testcluster runs the real binaries for tests: it builds them once for a test process and starts jobs with
// them, as a user would.
//
// A test file's build tag names its suite, such as "cluster" for `make test-cluster`. What several suites need is in the files *_helpers_test.go.
//
// Its tests that measure processes, keep to a schedule or set the environment of their own process run one at a time. The others call
// t.Parallel.
package testcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"pupil/internal/base/system"
	"pupil/internal/learn/featurecache"
	"pupil/internal/tools/testlimit"
)

// Binaries are the built commands.
type Binaries struct {
	Coordinator, Worker string

	environment []string // beyond that of the test's process
}

// Pupil is the path of the program for one machine.
func (b Binaries) Pupil() string { return filepath.Join(filepath.Dir(b.Worker), "pupil") }

// With returns the same programs with more environment variables, each NAME=value. Unlike t.Setenv, it works in parallel tests.
func (b Binaries) With(variables ...string) Binaries {
	b.environment = slices.Concat(b.environment, variables)
	return b
}

// Command prepares a run of a program, such as b.Worker, in the environment of these binaries.
func (b Binaries) Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), b.environment...)
	return cmd
}

// scratch is the folder of this process's binaries and feature cache; "" until they are built.
var scratch string

var build = sync.OnceValues(func() (_ Binaries, err error) {
	if scratch, err = os.MkdirTemp("", "pupil-bin-"); err != nil {
		return Binaries{}, err
	}
	if err := os.Setenv(featurecache.FolderVariable, filepath.Join(scratch, "features")); err != nil { // not the user's
		return Binaries{}, err
	}
	return binariesIn(scratch), copyCurrent(scratch)
})

func binariesIn(folder string) Binaries {
	return Binaries{Coordinator: filepath.Join(folder, "coordinator"), Worker: filepath.Join(folder, "worker")}
}

// copyCurrent puts this tree's binaries into a folder. All test processes build them in bin/tests, where Go links them only after a change.
func copyCurrent(into string) error {
	shared := filepath.Join(Root(), "bin", "tests")
	if err := os.MkdirAll(shared, 0o755); err != nil {
		return err
	}
	lock, err := os.Create(shared + ".lock")
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := system.Lock(lock, true); err != nil {
		return err
	}
	if err := buildFrom(Root(), shared, ""); err != nil {
		return err
	}
	syscall.ForkLock.RLock() // a child that inherited a binary while it is written would keep it from being run
	defer syscall.ForkLock.RUnlock()
	program, err := os.ReadFile(filepath.Join(shared, "pupil"))
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(into, "pupil"), program, 0o755); err != nil {
		return err
	}
	return link(into)
}

// link gives the pupil in a folder its two other names.
func link(folder string) error {
	b := binariesIn(folder)
	return errors.Join(os.Link(b.Pupil(), b.Coordinator), os.Link(b.Pupil(), b.Worker))
}

// buildFrom builds the pupil of a tree into a folder.
func buildFrom(tree, dir, version string) error {
	flags := "-s -w" // as `make build` links them
	if version != "" {
		flags += " -X pupil/internal/base/version.version=" + version
	}
	cmd := exec.Command("go", "build", "-o", dir+string(filepath.Separator), "-ldflags", flags, "./deploy/pupil")
	cmd.Dir = tree
	cmd.Env = append(os.Environ(), "GOGC=400") // the compiler is faster with more memory
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the binaries: %w\n%s", err, out)
	}
	return nil
}

// Build returns the binaries of this tree, built at the first call.
func Build(t testing.TB) Binaries {
	t.Helper()
	b, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Clean removes what Build made. Call it at the end of TestMain.
func Clean() {
	if scratch != "" {
		os.RemoveAll(scratch)
	}
}

// Root is the repository's folder: the first one with go.mod, from a test's own upwards.
var Root = sync.OnceValue(func() string {
	folder, _ := os.Getwd() // without one nothing is found, which the tests report
	for ; filepath.Dir(folder) != folder; folder = filepath.Dir(folder) {
		if _, err := os.Stat(filepath.Join(folder, "go.mod")); err == nil {
			break
		}
	}
	return folder
})

// Summary is what `coordinator run --json` prints, as far as scripts rely on it.
type Summary struct {
	Outcome           string   `json:"outcome"`
	WeightsSHA256     string   `json:"weights_sha256"`
	Steps             int      `json:"steps"`
	ImagesPerSecond   float64  `json:"images_per_second"`
	Loss              float64  `json:"loss"`
	MutualInformation float64  `json:"mutual_information"`
	Accuracy          *float64 `json:"accuracy"`
	Folder            string   `json:"folder"`

	Health map[string]float64 `json:"health"`

	Communication struct {
		Workers []struct {
			Exchange float64 `json:"exchange"` // seconds, on the mean of the steps
		} `json:"workers"`
	} `json:"communication"`

	Classifier struct{ Accuracy, Teacher float64 } `json:"classifier"`

	KNN struct {
		Teacher   *float64 `json:"teacher"`
		Untrained *float64 `json:"untrained"`
		Student   *float64 `json:"student"`
	} `json:"knn"`
}

// Job is a running `coordinator run`.
type Job struct {
	Cmd    *exec.Cmd
	stdout bytes.Buffer
	stderr watched
}

// Start begins `coordinator run JOB args... --json` in the repository's folder. It is killed when the test ends.
func Start(t testing.TB, jobFile string, args ...string) *Job {
	t.Helper()
	return Build(t).Start(t, Root(), jobFile, args...)
}

// Start begins a job with these programs, in a folder. A relative jobFile is in the repository all the same.
func (b Binaries) Start(t testing.TB, folder, jobFile string, args ...string) *Job {
	t.Helper()
	if !filepath.IsAbs(jobFile) {
		jobFile = filepath.Join(Root(), jobFile)
	}
	j := &Job{Cmd: b.Command(t.Context(), b.Coordinator, append([]string{"run", jobFile, "--json"}, args...)...)}
	j.Cmd.Dir = folder
	j.Cmd.Stdout, j.Cmd.Stderr = &j.stdout, &j.stderr
	j.Cmd.WaitDelay = 10 * time.Second
	if err := j.Cmd.Start(); err != nil {
		t.Fatal(err)
	}
	j.stderr.expect(func() { _ = j.Cmd.Process.Signal(syscall.SIGQUIT) }) // it writes where it stands, and ends
	return j
}

// WaitFor blocks until a line of the job's messages contains text, and returns that line.
func (j *Job) WaitFor(ctx context.Context, text string) (string, error) {
	return j.stderr.waitFor(ctx, text)
}

// Wait returns the summary, the messages and the exit code.
func (j *Job) Wait(t testing.TB) (Summary, string, int) {
	t.Helper()
	err := j.Cmd.Wait()
	j.stderr.expect(nil)
	if err != nil && j.Cmd.ProcessState == nil {
		t.Fatal(err)
	}
	var s Summary
	if j.stdout.Len() > 0 {
		if err := json.Unmarshal(j.stdout.Bytes(), &s); err != nil {
			t.Fatalf("--json printed %q: %v", j.stdout.String(), err)
		}
	}
	return s, j.stderr.String(), j.Cmd.ProcessState.ExitCode()
}

// Run runs a job to its end and fails the test unless it ends well.
func Run(t testing.TB, jobFile string, args ...string) Summary {
	t.Helper()
	return Build(t).Run(t, jobFile, args...)
}

// Run runs a job to its end with these programs, and fails the test unless it ends well.
func (b Binaries) Run(t testing.TB, jobFile string, args ...string) Summary {
	t.Helper()
	s, messages, code := b.Start(t, Root(), jobFile, args...).Wait(t)
	if code != 0 {
		t.Fatalf("coordinator run %s %s: exit code %d\n%s", jobFile, strings.Join(args, " "), code, messages)
	}
	return s
}

// watched is a buffer that tells waiters of each write.
type watched struct {
	mu      sync.Mutex
	text    bytes.Buffer
	changed chan struct{}
	silence *time.Timer // runs out when nothing was written for testlimit.Wait; nil: nobody minds
}

// expect calls silent when nothing is written for too long from now on. nil: nothing more is expected.
func (w *watched) expect(silent func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.silence != nil {
		w.silence.Stop()
		w.silence = nil
	}
	if silent != nil {
		w.silence = time.AfterFunc(testlimit.Wait, silent)
	}
}

func (w *watched) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.silence == nil:
	case bytes.Contains(p, []byte("held-out images")): // the evaluation computes for long, and says nothing until its end
		w.silence.Stop()
	default:
		w.silence.Reset(testlimit.Wait)
	}
	if w.changed != nil {
		close(w.changed)
		w.changed = nil
	}
	return w.text.Write(p)
}

func (w *watched) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.String()
}

func (w *watched) waitFor(ctx context.Context, text string) (string, error) {
	for {
		w.mu.Lock()
		all := w.text.String()
		if w.changed == nil {
			w.changed = make(chan struct{})
		}
		changed := w.changed
		w.mu.Unlock()
		for line := range strings.Lines(all) {
			if strings.HasSuffix(line, "\n") && strings.Contains(line, text) {
				return line, nil
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return "", fmt.Errorf("no line with %q: %w; the messages are:\n%s", text, context.Cause(ctx), all)
		}
	}
}
