//go:build slow && !race

package evaluate_test

import (
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/storage/location"
)

// packShades packs an image of one colour for each class and brightness.
func packShades(t *testing.T, folder string, classes []string, brightness ...int) {
	t.Helper()
	url, err := location.FromPath(folder)
	if err != nil {
		t.Fatal(err)
	}
	w, err := dataset.NewWriter(testbucket.Open(t, url), dataset.WriterOptions{Classes: classes})
	if err != nil {
		t.Fatal(err)
	}
	for label := range classes {
		for _, b := range brightness {
			shade := color.RGBA{uint8(label%7*40 + b), uint8(label/7%7*40 + b), uint8(label/49*40 + b), 255}
			img := image.NewRGBA(image.Rect(0, 0, 8, 8))
			draw.Draw(img, img.Rect, image.NewUniform(shade), image.Point{}, draw.Src)
			if err := w.Add(t.Context(), fmt.Sprintf("%d-%d.png", label, b), label, testfile.PNG(t, img)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// With many classes their means stand in for linear probes, and a baseline whose sample would lack classes is left out.
func TestEvaluateManyClasses(t *testing.T) {
	folder, classes := t.TempDir(), make([]string, job.ManyClasses+1)
	for i := range classes {
		classes[i] = fmt.Sprintf("%03d", i)
	}
	packShades(t, filepath.Join(folder, "train"), classes, 0, 2)
	packShades(t, filepath.Join(folder, "test"), classes, 1)
	j, trained := teststudent.JobIn(t, folder, true)
	j.Spec.Evaluate.Quick = true
	var progress []string
	c := evaluate.Config{Threads: 2, Progress: func(status string) { progress = append(progress, status) }}
	r, err := evaluate.Evaluate(t.Context(), j, trained, c)
	if err != nil {
		t.Fatal(err)
	}
	if r.Probe != (evaluate.Accuracies{}) || *r.Classifier.Accuracy != 1 || *r.Classifier.Untrained != 1 || r.KNN.Student == nil {
		t.Errorf("%+v, classifier %+v", r, r.Classifier)
	}
	if !strings.Contains(r.Verdict.Text(), "nearest class mean") || !slices.Contains(progress, "evaluating the student: 301 of 301 held-out images") {
		t.Errorf("verdict %q, progress %q", r.Verdict.Text(), progress)
	}

	j.Spec.Evaluate.Bank = 100
	if r, err = evaluate.Evaluate(t.Context(), j, trained, c); err != nil {
		t.Fatal(err)
	}
	if *r.Classifier.Accuracy != 1 || r.Classifier.Untrained != nil || r.KNN.Untrained != nil || !strings.Contains(r.Verdict.Text(), "was not measured") {
		t.Errorf("with a bank of 100: %+v, verdict %q", r.Classifier, r.Verdict.Text())
	}
}
