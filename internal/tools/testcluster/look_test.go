//go:build cluster

package testcluster_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/run/chaos"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// headJob writes a job of one lane whose teacher looks at the example's 1,000 held-out images.
func headJob(t *testing.T) (file, teacher string) {
	t.Helper()
	examples := filepath.Join(testcluster.Root(), "deploy", "examples")
	file, teacher = filepath.Join(t.TempDir(), "job.yaml"), filepath.Join(examples, "fashion-teacher")
	testfile.Write(t, file, fmt.Appendf(nil, `
name: few
dataset: {train: %q}
teacher: {model: %q, head: {fit: true}}
student: {architecture: plain8, width: 0.25, size: 28}
loss: [{name: kl, features: logits}]
batch: 16
lanes: 1
steps: 3
`, filepath.Join(examples, "fashion-mnist", "test"), teacher))
	return file, teacher
}

// TestSharedLook: workers without a lane look too, a later run computes nothing, and the look alone gives the bits of worker extract.
func TestSharedLook(t *testing.T) {
	t.Parallel()
	job, teacher := headJob(t)
	c := testcluster.StartCoordinators(t, 1)
	workers := []*testcluster.Process{c.StartWorker("w0"), c.StartWorker("w1")}
	awaitWorkers(c, len(workers))
	var first, second api.Run
	c.JSON(&first, "submit", job, "--wait")
	for _, w := range workers {
		if !strings.Contains(w.Text(), "looked") {
			t.Errorf("%s has not looked:\n%s", w.Name, w.Text())
		}
	}
	c.JSON(&second, "submit", job, "--wait")
	if first.Look.Computed != 1000 || second.Look.Seen != 1000 || second.Look.Computed != 0 || first.Weights != second.Weights {
		t.Errorf("%+v, %s, then %+v, %s", first.Look, first.Weights, second.Look, second.Weights)
	}
	var both api.Run
	c.JSON(&both, "submit", job, "--wait", "--set", "teacher.second.model="+teacher, "--set", "teacher.second.size=32")
	if both.Weights == first.Weights {
		t.Error("a second teacher changes nothing")
	}
	says(t, t.TempDir(), both.Weights, testcluster.Build(t).Coordinator, "run", job, "--set", "teacher.second.model="+teacher, "--set", "teacher.second.size=32")

	folder := clothes(t, 3)
	few, out := filepath.Join(folder, "few", "train"), filepath.Join(folder, "out")
	var alone api.Run
	c.JSON(&alone, "extract", few, "--model", teacher, "--out", out)
	worker(t, "extract", teacher, few, "--out", filepath.Join(folder, wire.FeaturesName))
	if !bytes.Equal(testfile.Read(t, filepath.Join(out, wire.FeaturesName)), testfile.Read(t, filepath.Join(folder, wire.FeaturesName))) {
		t.Error("the features are not those of worker extract")
	}
	copies, _ := filepath.Glob(filepath.Join(c.Folder, "runs", alone.Run, "pictures", "*"))
	if names := testfile.Read(t, filepath.Join(out, wire.NamesName)); bytes.Count(names, []byte("\n")) != 30 || alone.Look.Computed != 0 || len(copies) > 0 {
		t.Errorf("%+v; left: %v\n%s", alone.Look, copies, names)
	}
	there, messages, _ := c.Do("extract", few, "--model", teacher, "--check", "--json")
	here, err := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, "check", few, "--model", teacher, "--json").Output()
	if err != nil || there != string(here) {
		t.Errorf("%v\n%s\nthe cluster's check:\n%s\nthis machine's:\n%s", err, messages, there, here)
	}
	if _, messages, code := c.Do("extract", few, "--model", teacher, "--classes", "a,b"); code != 1 || !strings.Contains(messages, "has no text tower") {
		t.Errorf("words for a teacher that does not read: exit code %d\n%s", code, messages)
	}
}

// TestLookChaos: faults during the look change no bit.
func TestLookChaos(t *testing.T) {
	t.Parallel()
	job, _ := headJob(t)
	faults := filepath.Join(t.TempDir(), "faults.yaml")
	testfile.Write(t, faults, []byte("faults: [{at: 0s, do: kill, whom: worker-0, for: 100ms}, {at: 0s, do: join}]"))
	cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, "chaos", job, "--schedule", faults, "--json", "--workers", "2", "--coordinators", "1",
		"--worker-timeout", "2s", "--folder", "chaos")
	cmd.Dir, cmd.Stderr = t.TempDir(), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var r chaos.Report
	if testfile.JSON(t, out, &r); !r.HashEqual || r.Look == nil || r.Look.Images != 1000 || r.Look.Faults == 0 {
		t.Errorf("%s", out)
	}
}
