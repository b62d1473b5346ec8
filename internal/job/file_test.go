package job_test

import (
	"strings"
	"testing"

	"pupil/internal/job"
)

func TestFileTeacher(t *testing.T) {
	decode := func(overrides ...string) (*job.Spec, error) {
		return job.Decode([]byte("name: a\ndataset: {train: a}\nteacher: {model: features.npy}\nsteps: 1\n"), "job.yaml", overrides)
	}
	s, err := decode()
	if err != nil {
		t.Fatal(err)
	}
	if !s.LearnsStored() || s.Validate() != nil {
		t.Errorf("%+v: %v", s.Teacher, s.Validate())
	}
	for override, want := range map[string]string{
		"teacher.once=false":                       "cannot run in the steps",
		"teacher.only=true":                        "nothing to extract",
		"teacher.head={fit: true, prompt: 'a {}'}": "reads text",
		"teacher.second.model=more.npy":            "only teacher.model",
		"task=masks":                               "those of each patch",
		"loss=[{features: map}]":                   "only pooled features",
	} {
		if _, err := decode(override); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", override, err, want)
		}
	}
}

func TestKeptFeatures(t *testing.T) {
	text := []byte("name: a\ndataset: {train: a}\nsteps: 1\nteacher:\n  model: b\n  once: true\n  kept: {features: kept.npy, sha256: " + strings.Repeat("a", 64) + "}\n")
	decode := func(overrides ...string) *job.Spec {
		t.Helper()
		edited, err := job.Edit(text, "job.yaml", overrides)
		if err != nil {
			t.Fatal(err)
		}
		s, err := job.Decode(edited, "job.yaml", nil)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	if digest := decode().Digest(); decode("teacher.kept.features=moved.npy").Digest() != digest || decode("teacher.kept.sha256="+strings.Repeat("b", 64)).Digest() == digest {
		t.Error("the digest must depend on the features' checksum, and not on their place")
	}
	for _, override := range []string{"teacher.model=c", "teacher.size=64"} {
		if kept := decode(override).Teacher.Kept; kept != (job.Kept{}) {
			t.Errorf("%s leaves %+v", override, kept)
		}
	}
	for override, want := range map[string]string{
		"teacher.kept.features=kept.csv": "name an .npy file",
		"teacher.kept.sha256=''":         "is missing",
		"teacher.once=false":             "has no effect",
	} {
		if _, err := job.Decode(text, "job.yaml", []string{override}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", override, err, want)
		}
	}
}
