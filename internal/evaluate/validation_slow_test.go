//go:build slow && !race

package evaluate_test

import (
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/card"
	"pupil/internal/job/setup"
	"pupil/internal/net/nn"
	"pupil/storage"
	"pupil/storage/mem"
)

// TestValidationChooses: all that a run stores with its student follows from dataset.validation, and its score is that of dataset.test.
func TestValidationChooses(t *testing.T) {
	for _, task := range []string{"", target.Tags, target.Boxes} {
		folder := t.TempDir()
		packLabelled(t, folder, task, map[string]int{"train": 30, "a": 24, "b": 10})
		byA, _ := evaluated(t, folder, task, "test: a")
		byB, _ := evaluated(t, folder, task, "test: b")
		if got, images := evaluated(t, folder, task, "validation: a, test: b"); got != byA || got == byB || images != 10 {
			t.Errorf("task %q: measured on %d images; calibrated as by validation: %t, as by test: %t", task, images, got == byA, got == byB)
		}
	}
}

// evaluated evaluates an untrained student on some held-out datasets. It returns the student's files, and the number of images that were scored.
func evaluated(t *testing.T, folder, task, heldOut string) (files string, images int) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	overrides := map[string][]string{target.Tags: {"task=tags"}, target.Boxes: {"task=boxes", "student.decoder=4"}}[task]
	text := "{name: fruit, dataset: {train: train, " + heldOut + "}, student: {architecture: resnet20, width: 0.25, size: 32}, batch: 8, lanes: 1, steps: 1}"
	spec, err := job.Decode([]byte(text), "job", overrides)
	must(err)
	spec.Resolve(folder)
	j, err := setup.Open(t.Context(), spec)
	must(err)
	weights, saved := j.Student.NewState(), mem.New()
	j.Student.Init(weights, 1)
	must(nn.SaveFolder(t.Context(), saved, j.Student, weights, j.StudentConfig, nil))
	r, err := evaluate.Evaluate(t.Context(), j, saved, evaluate.Config{Threads: 1, Run: mem.New()})
	must(err)
	objects, err := saved.List(t.Context(), "")
	must(err)
	for _, o := range objects {
		data, err := storage.ReadAll(t.Context(), saved, o.Key, o.Size)
		must(err)
		if o.Key != card.File && o.Key != card.FactsFile { // These have the score.
			files += o.Key + string(data)
		}
	}
	if r.Score != nil {
		return files, r.Score.Images
	}
	return files, r.Classifier.Images
}
