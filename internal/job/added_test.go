package job_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

// TestAddedKeys: a job says which keys it uses that came after the first release.
func TestAddedKeys(t *testing.T) {
	added := job.Added()
	for _, key := range []string{
		"views.mix", "views.student.hue", "loss.*.balance", "plateau.patience", "optimizer.name=muon", "loss.*.features=map",
		"student.architecture=resnet110", "student.architecture=mobilenet_v2_tf", "checkpoint.metric=held_out_accuracy",
	} {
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
	s, err = job.Decode([]byte(text), "job.yaml", []string{"views.mix=0.1", "loss=[{name: cross_entropy, balance: 0.5}, {features: map}]", "plateau.patience=3", "optimizer.name=muon", "student.architecture=resnet20"})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := s.UsesAdded(), []string{"loss.*.balance", "loss.*.features=map", "optimizer.name=muon", "plateau.patience", "student.architecture=resnet20", "views.mix"}; !slices.Equal(got, want) {
		t.Errorf("it uses %q, want %q", got, want)
	}
}

// TestAddedKeysAreLeftOut: a job that uses no added key has none in its JSON, which the first release would refuse.
func TestAddedKeysAreLeftOut(t *testing.T) {
	var tree map[string]any
	testfile.JSON(t, testfile.Marshal(t, job.Spec{Teacher: &job.Teacher{}, Loss: []job.Term{{}}}), &tree)
	for _, key := range job.Added() {
		var v any = tree
		there := true
		for name := range strings.SplitSeq(key, ".") {
			if list, ok := v.([]any); ok {
				v = list[0]
			} else if there {
				section, _ := v.(map[string]any)
				v, there = section[name]
			}
		}
		if there {
			t.Errorf("%s is written although it is zero; give its field omitempty or omitzero", key)
		}
	}
}
