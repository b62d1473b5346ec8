package job_test

import (
	"slices"
	"testing"

	"pupil/coordinator/job"
)

// TestAddedKeys: a job says which keys it uses that came after the release.
func TestAddedKeys(t *testing.T) {
	added := job.Added()
	for _, key := range []string{"views.mix", "views.student.hue", "loss.*.balance", "plateau.patience", "optimizer.name=muon", "loss.*.features=map"} {
		if !slices.Contains(added, key) {
			t.Errorf("%s is not among %q", key, added)
		}
	}
	text := "name: a\ndataset: {train: a, test: a}\nteacher: {model: a}\nsteps: 1\n"
	s, err := job.Decode([]byte(text), "job.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	if used := s.UsesAdded(); len(used) > 0 {
		t.Errorf("it uses %q", used)
	}
	s, err = job.Decode([]byte(text), "job.yaml", []string{"views.mix=0.1", "loss=[{name: cross_entropy, balance: 0.5}, {features: map}]", "plateau.patience=3", "optimizer.name=muon"})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := s.UsesAdded(), []string{"loss.*.balance", "loss.*.features=map", "optimizer.name=muon", "plateau.patience", "views.mix"}; !slices.Equal(got, want) {
		t.Errorf("it uses %q, want %q", got, want)
	}
}
