package remote

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

func TestJobFileFollowsItsRun(t *testing.T) {
	const text = "name: one\nsteps: 100\ndataset: {train: train}\nteacher: {model: teacher}\nretime:\n  after: [10]\n  steps: [90]\n# my remark\n"
	file := filepath.Join(t.TempDir(), "job.yaml")
	testfile.Write(t, file, []byte(text))
	run, err := job.Load(file, []string{"seed=7", "retime.after=[10,20]", "retime.steps=[90,50]"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := adoptLengthIn(file, nil, run); err != nil || string(testfile.Read(t, file)) != text {
		t.Errorf("another job has changed the file: %v", err)
	}
	if _, err := adoptLengthIn(file, []string{"seed=7"}, run); err != nil {
		t.Fatal(err)
	}
	again, err := job.Load(file, []string{"seed=7"})
	if got := string(testfile.Read(t, file)); err != nil || again.Digest() != run.Digest() || !strings.Contains(got, "my remark") {
		t.Errorf("%s%v", got, err)
	}
}
