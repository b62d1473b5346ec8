package job_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

// TestPublishedWeights: a name stands for torchvision's weights, unless a folder next to the job file is called so.
func TestPublishedWeights(t *testing.T) {
	here := t.TempDir()
	file := filepath.Join(here, "job.yaml")
	text := "name: a\ndataset: {train: resnet18}\nteacher: {model: resnet18}\nstudent: {init: mobilenet_v2}\nsteps: 1\n"
	testfile.Write(t, file, []byte(text))
	if err := os.Mkdir(filepath.Join(here, "mobilenet_v2"), 0o755); err != nil {
		t.Fatal(err)
	}
	s, err := job.Load(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	if s.Teacher.Model != "torchvision://resnet18" || !strings.HasPrefix(s.Student.Init, "file:///") || !strings.HasPrefix(s.Dataset.Train, "file:///") {
		t.Errorf("teacher %s, start %s, data %s", s.Teacher.Model, s.Student.Init, s.Dataset.Train)
	}
	if err := s.Validate(); err != nil {
		t.Error(err)
	}
}
