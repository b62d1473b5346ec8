package evaluate_test

import (
	"bytes"
	"image/png"
	"slices"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/evaluate"
	"pupil/internal/job/learned"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/teststudent"
	"pupil/storage"
	"pupil/storage/mem"
)

// The images in a student's history are left out of its scores, wherever it is.
func TestEvaluateLeavesOutWhatAncestorsLearned(t *testing.T) {
	j, folder := teststudent.FruitJob(t, true)
	wrong := dataset.Sum(teststudent.Fruit(t, "lime", 106))
	if err := (learned.History{Images: learned.NewImages([]string{wrong})}).Write(t.Context(), folder); err != nil {
		t.Fatal(err)
	}
	j.Spec.Evaluate.Baselines = false
	r, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Threads: 2})
	if err != nil || r.Verdict.KnownImages != 2 || r.Classifier.Images != 18 || *r.Classifier.Accuracy != 1 || *r.KNN.Student != 1 {
		t.Errorf("%+v, %v", r, err)
	}
}

// Classes are compared by their names, a run leaves a classifier, and says what does not count.
func TestEvaluateByName(t *testing.T) {
	j, folder := teststudent.FruitJob(t, true)
	run := mem.New()
	r, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Threads: 2, Run: run, Place: "runs/one"})
	if err != nil {
		t.Fatal(err)
	}
	// 19 held-out images are new and have classes of the training images, all but the lime among the grapes are told by their colour.
	if r.KNN.Student == nil || *r.KNN.Student != 18.0/19 || *r.Probe.Student != 18.0/19 || r.Accuracy != nil {
		t.Errorf("k-NN %v, probe %v, logits %v", r.KNN.Student, r.Probe.Student, r.Accuracy)
	}
	c, v := r.Classifier, r.Verdict
	if c == nil || c.Source != wire.HeadClassifier || c.Images != 19 || *c.Accuracy != 18.0/19 || *c.Training != 1 || *c.Guessing != 7.0/19 {
		t.Fatalf("classifier %+v", c)
	}
	if !slices.Equal(v.MissingClasses, []string{"plum"}) || v.KnownImages != 1 || v.Mistakes != "runs/one/mistakes.png" ||
		!slices.Equal(v.Confused, []wire.Confusion{{Class: "grape", TakenFor: "lime", Images: 1, Of: 7}}) {
		t.Errorf("verdict %+v", v)
	}
	sheet := testbucket.Read(t, run, evaluate.MistakesFile)
	if _, err := png.Decode(bytes.NewReader(sheet)); err != nil {
		t.Error(err)
	}

	// The classifier is there now, and the next evaluation judges it.
	m, err := model.Load(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	h, err := model.LoadHead(t.Context(), folder, model.HeadFile, m)
	if err != nil || !slices.Equal(h.Classes, []string{"apple", "banana", "grape", "lime"}) || h.Validated == nil || *h.Validated != 1 {
		t.Fatalf("head %+v, %v", h, err)
	}
	j.Spec.Evaluate.Quick = true // its samples are larger than these sets
	again, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Run: run, Place: "s3://bucket/run?region=a"})
	if err != nil || *again.Classifier.Accuracy != *c.Accuracy || *again.Classifier.Training != 1 || again.Classifier.PeerImages != 0 ||
		*again.Probe.Untrained != *r.Probe.Untrained || again.Verdict.Mistakes != "s3://bucket/run/mistakes.png?region=a" {
		t.Errorf("again: %+v, %v", again.Classifier, err)
	}
}

// Without held-out images there is a classifier, too, and no promise.
func TestEvaluateWithoutTest(t *testing.T) {
	j, folder := teststudent.FruitJob(t, false)
	r, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Run: mem.New()})
	if err != nil || r.Classifier == nil || r.Classifier.Accuracy != nil || r.Verdict.State != wire.StateUnknown {
		t.Fatalf("%+v, %v", r, err)
	}
	if _, err := storage.ReadAll(t.Context(), folder, model.HeadFile, 1<<20); err != nil {
		t.Error(err)
	}
}
