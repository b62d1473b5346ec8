package carry_test

import (
	"testing"

	"pupil/allreduce"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/worker/carry"
)

func TestExample(t *testing.T) {
	j, err := openExample(t)
	if err != nil {
		t.Fatal(err)
	}
	if len(j.Heads) != 1 || j.Data.Count() != 6000 || j.Teacher == nil || j.Views.Teacher() == nil || j.TeacherDigest == "" {
		t.Errorf("%d heads, %d images, teacher %v", len(j.Heads), j.Data.Count(), j.Teacher)
	}
	if want := int(j.Spec.Epochs * float64(6000/j.Spec.Batch)); j.Steps != want {
		t.Errorf("%d steps, want %d", j.Steps, want)
	}
	s, err := carry.FirstState(t.Context(), j)
	if err != nil {
		t.Fatal(err)
	}
	again, err := carry.FirstState(t.Context(), j)
	if err != nil {
		t.Fatal(err)
	}
	a, err := s.Digest()
	if err != nil {
		t.Fatal(err)
	}
	if b, err := again.Digest(); err != nil || a != b {
		t.Errorf("two initial states differ: %.12s, %.12s, %v", a, b, err)
	}
	if test, err := j.OpenTest(t.Context()); err != nil || test.Count() != 1000 {
		t.Errorf("held-out images: %v, %v", test, err)
	}
}

// The job's wire is that of the state, and its bound on lanes is that of the sums.
func TestWire(t *testing.T) {
	if most := allreduce.Fixed16.MaxLanes(); most != job.MaxLanesInt16 {
		t.Errorf("sums of 16 bits have room for %d lanes, and a job may have %d", most, job.MaxLanesInt16)
	}
	for wire, want := range map[string]allreduce.Format{"int32": allreduce.Fixed32, "int16": allreduce.Fixed16} {
		j, err := openExample(t, "wire="+wire)
		if err != nil {
			t.Fatal(err)
		}
		s, err := carry.FirstState(t.Context(), j)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Scales.Gradients.Format(); got != want || (s.Feedback != nil) != (want == allreduce.Fixed16) {
			t.Errorf("wire %s: format %d, error feedback %v", wire, got, s.Feedback != nil)
		}
	}
}

const exampleJob = "../../deploy/examples/fashion.yaml"

func openExample(t *testing.T, overrides ...string) (*setup.Job, error) {
	t.Helper()
	spec, err := job.Load(exampleJob, overrides)
	if err != nil {
		t.Fatal(err)
	}
	return setup.Open(t.Context(), spec)
}
