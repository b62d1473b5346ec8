//go:build slow && !race

package evaluate_test

import (
	"path/filepath"
	"reflect"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/tools/teststudent"
	"pupil/storage/mem"
)

// A student that has learned nothing is no better than it was, nor than a teacher with the same weights: all three get the same kind of classifier.
func TestBaselinesAreFair(t *testing.T) {
	classes, place := []string{"apple", "lime"}, t.TempDir()
	teststudent.Pack(t, filepath.Join(place, "train"), classes, append(teststudent.Series(0, 20, classes...), teststudent.Series(50, 6, "apple=lime", "lime=apple")...)...) // wrong labels, to overfit
	teststudent.Pack(t, filepath.Join(place, "test"), classes, teststudent.Series(100, 30, classes...)...)
	j, folder := teststudent.JobIn(t, place, true)
	m, err := model.Load(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	j.Teacher, j.TeacherState, j.TeacherConfig = m.Network, m.State, m.Config
	r, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Threads: 2})
	if err != nil {
		t.Fatal(err)
	}
	if c := r.Classifier; *c.Teacher != *c.Accuracy || *c.Untrained != *c.Accuracy || *r.Probe.Teacher >= *c.Accuracy {
		t.Errorf("student %v, untrained %v, teacher %v, whose probe should be worse: %v", *c.Accuracy, *c.Untrained, *c.Teacher, *r.Probe.Teacher)
	}
	brief, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Threads: 2, Brief: true})
	if err != nil || !reflect.DeepEqual(brief.Verdict, r.Verdict) || !reflect.DeepEqual(brief.KNN, r.KNN) || brief.Probe.Untrained != nil {
		t.Errorf("brief: %+v, %v", brief, err)
	}
}

// Held-out images that are all training images promise nothing.
func TestEvaluateOnTraining(t *testing.T) {
	j, folder := teststudent.FruitJob(t, false)
	j.Spec.Dataset.Test = j.Spec.Dataset.Train
	r, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Run: mem.New()})
	if err != nil || r.Classifier.Accuracy != nil || r.Verdict.State != wire.StateUnknown || r.Verdict.KnownImages != 32 {
		t.Fatalf("classifier %+v, verdict %+v, %v", r.Classifier, r.Verdict, err)
	}
}
