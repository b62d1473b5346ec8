package job_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

func TestHubModels(t *testing.T) {
	folder, sum := t.TempDir(), strings.Repeat("1", 64)
	file := filepath.Join(folder, "job.yaml")
	testfile.Write(t, file, []byte("{name: a, steps: 1, dataset: {train: acme/data}, student: {architecture: resnet18, size: 32, init: x, init_sha256: "+sum+"}}"))
	if s, err := job.Load(file, nil); err != nil || s.Student.InitSHA256 != sum || !strings.HasPrefix(s.Dataset.Train, "file:") {
		t.Fatalf("%+v: %v", s, err)
	}
	for written, want := range map[string]string{
		"hf-hub:acme/net@v1": "hf://acme/net@v1", "https://huggingface.co/acme/net": "hf://acme/net",
		"mine/net": system.FileURL(filepath.Join(folder, "mine", "net")), "": "",
	} {
		if s, err := job.Load(file, []string{"student.init=" + written}); err != nil || s.Student.Init != want || s.Student.InitSHA256 != "" {
			t.Errorf("%s: %+v, %v", written, s, err)
		}
	}
	for overrides, want := range map[string]string{
		"student.init=hf://net": "an owner and a name", "student.init_sha256=abc": "64 digits", "student.init_sha256=" + sum + " student.init=": "without student.init",
	} {
		if _, err := job.Load(file, strings.Fields(overrides)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", overrides, err)
		}
	}
}
