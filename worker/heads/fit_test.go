package heads_test

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/data/argument"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/worker/heads"
)

// fruitRun is the student of fruitJob in the folder of its run.
func fruitRun(t *testing.T) *model.Model {
	t.Helper()
	j, folder := teststudent.FruitJob(t, true)
	m, err := model.Load(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	run := t.TempDir()
	record := testfile.Marshal(t, wire.Record{Digest: j.Spec.Digest(), Spec: j.Spec})
	testfile.Write(t, filepath.Join(run, wire.RecordName), record)
	url, err := location.FromPath(filepath.Join(run, wire.StudentFolder))
	if err != nil {
		t.Fatal(err)
	}
	b := testbucket.Open(t, url)
	c := m.Config
	c.Provenance = &nn.Provenance{Job: j.Spec.Digest(), Dataset: j.Data.Digest()}
	if err := nn.SaveFolder(t.Context(), b, m.Network, m.State, c, nil); err != nil {
		t.Fatal(err)
	}
	if m, err = model.Load(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	return m
}

// fruits are the features of images of four classes, numbered from first on.
func fruits(t *testing.T, m *model.Model, first int, classes ...string) (model.Features, []string) {
	t.Helper()
	folder := t.TempDir()
	teststudent.Pack(t, folder, []string{"apple", "banana", "grape", "lime"}, teststudent.Series(first, 8, classes...)...)
	set, err := argument.Open(t.Context(), []string{folder}, nil)
	if err != nil {
		t.Fatal(err)
	}
	f, err := m.Collect(t.Context(), set, model.StreamConfig{})
	if err != nil {
		t.Fatal(err)
	}
	return f, set.Classes
}

// A better classifier is told by the same images, which neither of them has learned from.
func TestFitKnowsItsRival(t *testing.T) {
	m := fruitRun(t)
	c := heads.FitConfig{Probe: model.DefaultProbeConfig(), Holdout: 0.25}
	trained, classes := fruits(t, m, 0, "apple", "banana", "grape", "lime")
	good, err := heads.FitTo(t.Context(), m, trained, classes, c)
	if err != nil {
		t.Fatal(err)
	}
	if err := good.Head.Save(t.Context(), m.Folder, model.HeadFile); err != nil {
		t.Fatal(err)
	}
	mixed := trained
	mixed.Labels = make([]int, len(trained.Labels))
	for i, l := range trained.Labels {
		mixed.Labels[i] = (l + 1) % len(classes)
	}
	fit, err := heads.FitTo(t.Context(), m, mixed, classes, c)
	if err != nil || !fit.Rival.Better() || fit.Rival.Present != 18.0/19 || fit.Rival.New > 1.0/19 || fit.Rival.Images != 19 {
		t.Errorf("%+v, %v", fit.Rival, err)
	}
}

func TestTrainingIsNotKnown(t *testing.T) {
	m := fruitRun(t)
	alone := teststudent.Save(t, m) // a copy without its run
	other, err := model.Load(t.Context(), alone)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := learned.TrainingOf(t.Context(), other); !errors.Is(err, learned.ErrNoTraining) {
		t.Errorf("a copy: %v", err)
	}
	trained, classes := fruits(t, m, 0, "apple", "lime")
	fit, err := heads.FitTo(t.Context(), other, trained, classes, heads.FitConfig{Probe: model.DefaultProbeConfig(), Holdout: 0.25})
	if err != nil || fit.Seen != nil || !errors.Is(fit.Why, learned.ErrNoTraining) || len(fit.Held.Labels) != 4 {
		t.Errorf("%+v, %v", fit, err)
	}
	if _, err := storage.ReadAll(t.Context(), alone, model.HeadFile, 1<<20); !errors.Is(err, storage.ErrNotFound) {
		t.Errorf("a fit has saved a head: %v", err)
	}
}

// Logits follow their classes' names into another order.
func TestReorder(t *testing.T) {
	f := model.Features{Outputs: 3, Logits: []float32{1, 2, 3, 4, 5, 6}, Labels: []int{1, 0}}
	names := images.Match([]string{"c", "a"}, []string{"a", "b", "c"})
	if got := f.Reorder(names); got.Outputs != 2 || !slices.Equal(got.Logits, []float32{3, 1, 6, 4}) {
		t.Errorf("%+v", got)
	}
}
