//go:build e2e

package testcluster_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/storage/dataset"
	"pupil/storage/dir"
)

// TestFewLabels: from two labels a class and a heap, init makes a job whose student learns what the teacher has sorted, with the same weights from one
// worker or two.
func TestFewLabels(t *testing.T) {
	t.Parallel()
	folder, examples := t.TempDir(), filepath.Join(testcluster.Root(), "deploy", "examples")
	b, err := dir.New(filepath.Join(examples, "fashion-mnist", "test"))
	if err != nil {
		t.Fatal(err)
	}
	d, err := dataset.Open(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	counts := map[int]int{}
	for i := range d.Count() {
		s, data, err := d.Sample(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		place := "many"
		if counts[s.Label]++; counts[s.Label] <= 2 {
			place = fmt.Sprint("few/train/", s.Label)
		} else if counts[s.Label] <= 12 {
			place = fmt.Sprint("few/test/", s.Label)
		}
		testfile.Write(t, filepath.Join(folder, place, fmt.Sprint(i, filepath.Ext(s.Name))), data)
	}
	cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, "init", "few", "job", "--unlabeled", "many", "--minutes", "30",
		"--teacher", filepath.Join(examples, "fashion-teacher"), "--start-from", "none")
	cmd.Dir = folder
	said, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(said), "the teacher sorts 880 unlabelled pictures") || len(testfile.Read(t, filepath.Join(folder, "job", "caught.png"))) == 0 {
		t.Fatalf("%v\n%s", err, said)
	}
	run := func(workers string) testcluster.Summary {
		return testcluster.Run(t, filepath.Join(folder, "job", "job.yaml"), "--set", "epochs=4", "--set", "student.architecture=plain8", "--set", "student.width=0.25",
			"--workers", workers, "--storage", filepath.Join(folder, "run"+workers))
	}
	one, two := run("1"), run("2")
	if c := one.Classifier; one.WeightsSHA256 != two.WeightsSHA256 || c.Teacher < 0.75 || c.Accuracy < 0.55 {
		t.Errorf("weights %.16s and %.16s; %+v", one.WeightsSHA256, two.WeightsSHA256, c)
	}
	if report := worker(t, "eval", one.Folder, "--full", "--corruptions=false"); !strings.Contains(report, "teacher") {
		t.Errorf("the whole report:\n%s", report)
	}
}
