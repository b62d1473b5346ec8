//go:build slow && !race

package evaluate_test

import (
	"path/filepath"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/teststudent"
	"pupil/storage"
)

// A student that equals its teacher finds all of the teacher's neighbours, and one with other weights finds fewer.
func TestNeighbours(t *testing.T) {
	fruits := []string{"apple", "banana"}
	for name, c := range map[string]struct {
		classes []string
		each    int // training images of a fruit
		want    wire.Neighbours
	}{
		"labelled":         {fruits, 30, wire.Neighbours{Of: 10, Student: 10, Queries: 8, Among: 68, HeldOut: true}},
		"unlabelled":       {nil, 30, wire.Neighbours{Of: 10, Student: 10, Queries: 8, Among: 68, HeldOut: true}},
		"nothing held out": {nil, 30, wire.Neighbours{Of: 10, Student: 10, Queries: 60, Among: 60}},
		"too few images":   {nil, 10, wire.Neighbours{}},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			teststudent.Pack(t, filepath.Join(folder, "train"), c.classes, teststudent.Series(0, c.each, fruits...)...)
			teststudent.Pack(t, filepath.Join(folder, "test"), c.classes, teststudent.Series(100, 4, fruits...)...)
			j, trained := ownTeacher(t, folder, c.want.HeldOut)
			r, err := evaluate.Evaluate(t.Context(), j, trained, evaluate.Config{Threads: 2})
			if err != nil {
				t.Fatal(err)
			}
			var got wire.Neighbours
			if r.Neighbours != nil {
				got = *r.Neighbours
			}
			c.want.Untrained = min(got.Untrained, 9)
			if got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

// ownTeacher returns a job that distils features on the datasets in a folder, and the folder of its teacher.
func ownTeacher(t *testing.T, folder string, test bool) (*setup.Job, storage.Bucket) {
	t.Helper()
	c := nn.ModelConfig{
		Architecture: "plain8", Width: 0.25, Size: 28, Channels: 3,
		Normalize: &nn.Normalize{Mean: []float64{0.5, 0.5, 0.5}, Std: []float64{0.2, 0.2, 0.2}},
	}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	weights, teacher := n.NewState(), testbucket.Folder(t, t.TempDir())
	n.Init(weights, 7)
	if err := nn.SaveFolder(t.Context(), teacher, n, weights, c, nil); err != nil {
		t.Fatal(err)
	}
	set := []string{"teacher.model=" + teacher.URL()}
	if test {
		set = append(set, "dataset.test=test")
	}
	spec, err := job.Decode([]byte("{name: fruit, dataset: {train: train}, student: {architecture: plain8, width: 0.25, size: 28}, batch: 16, lanes: 2, steps: 1}"), "job.yaml", set)
	if err != nil {
		t.Fatal(err)
	}
	spec.Resolve(folder)
	j, err := setup.Open(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	return j, teacher
}
