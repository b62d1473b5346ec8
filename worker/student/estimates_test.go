package student_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/job"
	"pupil/internal/tools/testfile"
	"pupil/storage/mem"
	"pupil/worker/nn"
	"pupil/worker/setup"
	"pupil/worker/student"
)

// Held-out images without labels compare the student with its teacher's head. This student calls everything an apple, and has too few images for novelty.
func TestAgreementOnUnlabelledImages(t *testing.T) {
	root, classes := t.TempDir(), []string{"apple", "banana"}
	teacher, err := filepath.Abs("../../deploy/examples/fashion-teacher")
	if err != nil {
		t.Fatal(err)
	}
	pack(t, filepath.Join(root, "train"), classes, series(0, 8, "apple", "banana")...)
	pack(t, filepath.Join(root, "held"), nil, append(series(100, 10, "apple", "banana", "banana", "banana"), "0 apple")...) // the last is a training image
	file := filepath.Join(root, "job.yaml")
	testfile.Write(t, file, []byte("name: fruit\ndataset: {train: train, test: held}\nstudent: {architecture: resnet10_cifar, width: 0.25, size: 28}\n"+
		"teacher: {model: '"+teacher+"', head: {fit: true}}\nloss: [{name: kl, features: logits}]\nbatch: 16\nlanes: 2\nsteps: 1\n"))
	spec, err := job.LoadWith(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	j, err := setup.Open(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	folder := mem.New()
	if err := nn.SaveFolder(t.Context(), folder, j.Student, j.Student.NewState(), j.StudentConfig, nil); err != nil {
		t.Fatal(err)
	}
	r, err := student.EvaluateRun(t.Context(), j, folder, student.EvaluateConfig{Threads: 1, Run: mem.New()})
	if err != nil {
		t.Fatal(err)
	}
	c := r.Classifier
	if v := c.CrossValidated; c.Accuracy != nil || v == nil || v.Teacher != 1 || v.Compared != 40 || v.Agreement != 0.25 || c.Range.Low > 0.25 || c.Range.High > 0.7 {
		t.Errorf("%+v, %+v, %+v", c, v, c.Range)
	}
	if text := r.Verdict.Text(); !strings.Contains(text, "25% of 40 unlabelled") || !strings.Contains(text, "that takes 20 training images, and it has 16") {
		t.Error(text)
	}
}
