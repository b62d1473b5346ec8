package chaos

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

// written is the file of a report.
func written(t *testing.T, r *Report) string {
	t.Helper()
	data := testfile.Marshal(t, r)
	file := filepath.Join(t.TempDir(), "soak.json")
	testfile.Write(t, file, data)
	return file
}

// TestLoadQuiet: a report gives its quiet run to the next one, also when the faults have left a mark on the other run.
func TestLoadQuiet(t *testing.T) {
	spec := &job.Spec{Steps: 6}
	quiet, struck := ended("a"), ended("b")
	quiet.commits = []commit{{1, at(0)}, {2, at(500)}, {3, at(1000)}}
	struck.Committed = 4
	first := report(Config{}, quiet.quiet(spec.Digest()), struck)
	file := written(t, first)
	got, err := LoadQuiet(file)
	if err != nil {
		t.Fatal(err)
	}
	if want := (Quiet{Job: spec.Digest(), From: file, Steps: 6, SHA256: "a", StepSeconds: 0.5}); *got != want {
		t.Errorf("quiet run %+v, want %+v", *got, want)
	}
	if got.took() != 3*time.Second {
		t.Errorf("it took %s", got.took())
	}
	if err := got.of(spec); err != nil {
		t.Error(err)
	}
	other := &job.Spec{Steps: 7}
	err = got.of(other)
	for _, want := range []string{file, spec.Digest()[:12], other.Digest()[:12]} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("another job: the error %v does not say %q", err, want)
		}
	}
	second := report(Config{}, *got, ended("a"))
	if err := second.conclude(); err != nil || second.Quiet != *got {
		t.Errorf("compared with an earlier quiet run: %v, %+v", err, second.Quiet)
	}
}

// TestWrongQuiet: a report that does not say what was trained, or what came out, is refused.
func TestWrongQuiet(t *testing.T) {
	for want, change := range map[string]func(*Report){
		"is incomplete":       func(r *Report) { r.Complete = false },
		"has no job_digest":   func(r *Report) { r.Quiet.Job = "" },
		"has no quiet_sha256": func(r *Report) { r.Quiet.SHA256 = "" },
	} {
		r := report(Config{}, ended("a").quiet("job"), ended("a"))
		change(r)
		file := written(t, r)
		if _, err := LoadQuiet(file); err == nil || !strings.Contains(err.Error(), file+" "+want) {
			t.Errorf("the error %v does not say that %s %s", err, file, want)
		}
	}
	if _, err := LoadQuiet("quiet_internal_test.go"); err == nil || !strings.Contains(err.Error(), "is not a chaos report") {
		t.Errorf("a file of another kind: %v", err)
	}
	if _, err := LoadQuiet(filepath.Join(t.TempDir(), "none.json")); err == nil || !strings.Contains(err.Error(), "none.json") {
		t.Errorf("no file: %v", err)
	}
}
