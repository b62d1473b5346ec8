package evaluate_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/storage/mem"
)

// A teacher that has the classes gets its score, whether it runs in the steps or teaches through a head, and also where the mean recall leads.
func TestOwnTeacherIsMeasured(t *testing.T) {
	examples, err := filepath.Abs("../../deploy/examples")
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	for _, split := range []string{"train", "test"} {
		from, err := dataset.Open(t.Context(), testbucket.Folder(t, filepath.Join(examples, "fashion-mnist", split)))
		if err != nil {
			t.Fatal(err)
		}
		names := slices.Clone(from.Manifest().Classes)
		slices.Reverse(names) // which is not the teacher's order
		w, err := dataset.NewWriter(testbucket.Folder(t, filepath.Join(root, split)), dataset.WriterOptions{Classes: names})
		for i, rare := 0, 0; err == nil && i < from.Count(); i += from.Count() / 200 {
			s, data, _ := from.Sample(t.Context(), i)
			if s.Label == 0 {
				rare++
			}
			if s.Label > 0 || rare <= 3 {
				err = w.Add(t.Context(), s.Name, len(names)-1-s.Label, data)
			}
		}
		if err = cmp.Or(err, w.Close(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	var scores []float64
	for head, term := range map[string]string{"fit: false": "prior_mutual_information", "fit: true": "kl, features: logits", "fit: true, own: true": "kl, features: logits"} {
		file := filepath.Join(root, "job.yaml")
		testfile.Write(t, file, fmt.Appendf(nil, "name: clothes\ndataset: {train: train, test: test}\n"+
			"student: {architecture: plain8, width: 0.125, size: 28, channels: 1}\nteacher: {model: '%s/fashion-teacher', head: {%s}}\n"+
			"loss: [{name: cross_entropy, label_prior: true}, {name: %s}]\nbatch: 16\nlanes: 2\nsteps: 1\n", examples, head, term))
		spec, err := job.Load(file, []string{"evaluate.brief=true"})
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
		r, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Threads: 1})
		if err != nil {
			t.Fatal(err)
		}
		c := r.Classifier.Leading()
		if !c.MeanLeads() || c.Teacher == nil || (c.TeacherOwn != nil) != (head == "fit: true") {
			t.Fatalf("%s: %+v", head, c)
		}
		scores = append(scores, *cmp.Or(c.TeacherOwn, c.Teacher))
	}
	if scores[0] < 0.5 || slices.Max(scores) != slices.Min(scores) {
		t.Errorf("the teacher's own classifier scores %v", scores)
	}
}

// Held-out images without labels compare the student with its teacher's head. This student calls everything an apple, and has too few images for novelty.
func TestAgreementOnUnlabelledImages(t *testing.T) {
	root, classes := t.TempDir(), []string{"apple", "banana"}
	teacher, err := filepath.Abs("../../deploy/examples/fashion-teacher")
	if err != nil {
		t.Fatal(err)
	}
	teststudent.Pack(t, filepath.Join(root, "train"), classes, teststudent.Series(0, 8, "apple", "banana")...)
	teststudent.Pack(t, filepath.Join(root, "held"), nil, append(teststudent.Series(100, 10, "apple", "banana", "banana", "banana"), "0 apple")...) // the last is a training image
	file := filepath.Join(root, "job.yaml")
	testfile.Write(t, file, []byte("name: fruit\ndataset: {train: train, test: held}\nstudent: {architecture: resnet10_cifar, width: 0.25, size: 28}\n"+
		"teacher: {model: '"+teacher+"', head: {fit: true}}\nloss: [{name: kl, features: logits}]\nbatch: 16\nlanes: 2\nsteps: 1\n"))
	spec, err := job.Load(file, nil)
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
	r, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Threads: 1, Run: mem.New()})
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
