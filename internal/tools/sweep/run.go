package sweep

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/system"
)

// runner makes runs, one after the other.
type runner struct {
	job      string // the base job
	measure  measure
	results  string // file
	folder   string // of the runs, and of what the teacher has said
	messages io.Writer
}

// mostFailures in a row end a sweep: something is wrong with all of it.
const mostFailures = 3

// all makes the runs whose results are missing. One that fails does not hold up the others.
func (r *runner) all(ctx context.Context, tasks []task) error {
	have, err := load(r.results)
	if err != nil {
		return err
	}
	var missing []task
	for _, t := range tasks {
		if _, ok := have[t.key]; !ok {
			missing = append(missing, t)
		}
	}
	r.say("%d of %d runs are in %s", len(tasks)-len(missing), len(tasks), r.results)
	var failed []string
	inRow := 0
	begin := time.Now()
	for i, t := range missing {
		r.say("[%d/%d] %s, seed %d", i+1, len(missing), t.setting, t.seed)
		result, err := r.one(ctx, t)
		if ctx.Err() != nil {
			return errors.New("interrupted; the same command resumes from the newest checkpoint")
		}
		if err != nil {
			failed = append(failed, fmt.Sprintf("%s, seed %d", t.setting, t.seed))
			r.say("  failed: %v", err)
			if inRow++; inRow == mostFailures {
				return fmt.Errorf("%d runs in a row failed, the last one: %w", mostFailures, err)
			}
			continue
		}
		inRow = 0
		if err := add(r.results, *result); err != nil {
			return fmt.Errorf("keep a result: %w", err)
		}
		left := time.Since(begin) / time.Duration(i+1) * time.Duration(len(missing)-i-1)
		r.say("  %.2f%%; about %s left", 100*result.Accuracy, left.Round(time.Minute))
	}
	if len(failed) > 0 {
		return fmt.Errorf("%d runs failed, the same command tries them again: %s", len(failed), strings.Join(failed, "; "))
	}
	return nil
}

func (r *runner) say(format string, args ...any) { fmt.Fprintf(r.messages, format+"\n", args...) }

// summary is what `coordinator run --json` prints, as far as the results need it.
type summary struct {
	Outcome    string                       `json:"outcome"`
	KNN        struct{ Student *float64 }   `json:"knn"`
	Probe      struct{ Student *float64 }   `json:"probe"`
	Classifier *struct{ Accuracy *float64 } `json:"classifier"`
	Seconds    float64                      `json:"seconds"`
	Weights    string                       `json:"weights_sha256"`
	JobDigest  string                       `json:"job_digest"`
	Version    string                       `json:"version"`
}

func (s *summary) accuracy(m measure) *float64 {
	switch {
	case m == knn:
		return s.KNN.Student
	case m == probe:
		return s.Probe.Student
	case s.Classifier != nil:
		return s.Classifier.Accuracy
	}
	return nil
}

// grace is how long a run that is interrupted may take to save a checkpoint and end.
const grace = 30 * time.Second

// name is that of a task's folders.
func (t task) name() string {
	return fmt.Sprintf("%s-%d-%.8s-%.8s", t.setting, t.seed, t.JobDigest, t.Inputs)
}

// student is where that of a task which teaches others is kept.
func (r *runner) student(t task) string { return filepath.Join(r.folder, "students", t.name()) }

// teacher returns the overrides that give a task its teacher, which is trained first unless it is there.
func (r *runner) teacher(ctx context.Context, t task) ([]string, error) {
	if t.teacher == nil {
		return nil, nil
	}
	if !exists(r.student(*t.teacher)) {
		r.say("  first its teacher: %s, seed %d", t.teacher.setting, t.teacher.seed)
		result, err := r.one(ctx, *t.teacher)
		if err != nil {
			return nil, err
		}
		if err := add(r.results, *result); err != nil {
			return nil, fmt.Errorf("keep a result: %w", err)
		}
	}
	place, err := filepath.Abs(r.student(*t.teacher))
	return []string{"teacher.model=" + place}, err
}

// one trains a student, in a folder that is deleted when its result is there.
func (r *runner) one(ctx context.Context, t task) (*result, error) {
	teacher, err := r.teacher(ctx, t)
	if err != nil {
		return nil, err
	}
	folder := filepath.Join(r.folder, t.name())
	args := []string{
		"run", r.job, "--json", "--storage", folder,
		"--teacher-cache", filepath.Join(r.folder, "teacher"), // what it sees is the same with each setting of a seed
	}
	if exists(filepath.Join(folder, "run.json")) {
		args = append(args, "--resume")
	}
	for _, set := range slices.Concat(t.sets, teacher) {
		args = append(args, "--set", set)
	}
	cmd := exec.CommandContext(ctx, coordinator, args...)
	var out, messages bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &messages
	cmd.SysProcAttr = system.OwnGroup() // it hears of Ctrl-C from here, once
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = grace
	if err := cmd.Run(); err != nil {
		lines := strings.Split(strings.TrimSpace(messages.String()), "\n")
		return nil, fmt.Errorf("%s: %w: %s", strings.Join(cmd.Args, " "), err, strings.Join(lines[max(0, len(lines)-5):], "\n"))
	}
	var s summary
	if err := json.Unmarshal(out.Bytes(), &s); err != nil {
		return nil, fmt.Errorf("read the run's summary: %w", err)
	}
	accuracy := s.accuracy(r.measure)
	if s.Outcome != "finished" || accuracy == nil {
		return nil, fmt.Errorf("the run in %s has the outcome %q and no accuracy by %s", folder, s.Outcome, r.measure)
	}
	if kept := r.student(t); t.teaches && !exists(kept) {
		if err := os.MkdirAll(filepath.Dir(kept), 0o755); err != nil {
			return nil, fmt.Errorf("keep a teacher: %w", err)
		}
		if err := os.Rename(filepath.Join(folder, "student"), kept); err != nil {
			return nil, fmt.Errorf("keep a teacher: %w", err)
		}
	}
	return &result{
		Setting: t.setting, Seed: t.seed, key: t.key, Accuracy: *accuracy, Seconds: s.Seconds, Weights: s.Weights, Version: s.Version,
	}, os.RemoveAll(folder)
}
