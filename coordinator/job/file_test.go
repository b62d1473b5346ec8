package job_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/job"
)

func TestFileTeacher(t *testing.T) {
	decode := func(overrides ...string) (*job.Spec, error) {
		return job.Decode([]byte("name: a\ndataset: {train: a}\nteacher: {model: features.npy}\nsteps: 1\n"), "job.yaml", overrides)
	}
	s, err := decode()
	if err != nil {
		t.Fatal(err)
	}
	const mark = "teacher.model=npy" // which keeps the job from earlier workers
	if !s.LearnsStored() || s.Validate() != nil || !slices.Contains(s.UsesAdded(), mark) || !slices.Contains(job.Added(), mark) {
		t.Errorf("%+v uses %q: %v", s.Teacher, s.UsesAdded(), s.Validate())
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
