package evaluate_test

import (
	"reflect"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/runfile"
	"pupil/internal/job/setup"
	"pupil/internal/net/nn"
	"pupil/storage"
	"pupil/storage/mem"
)

func TestSharesOfMaps(t *testing.T) {
	folder := t.TempDir()
	packLabelled(t, folder, target.Boxes, map[string]int{"train": 8, "test": 4})
	const text = `{name: fruit, task: boxes, dataset: {train: train, test: test}, batch: 8, lanes: 2, steps: 1,
 student: {architecture: resnet20, width: 0.25, size: 32, decoder: 4}}`
	spec, err := job.Decode([]byte(text), "job", nil)
	if err != nil {
		t.Fatal(err)
	}
	spec.Resolve(folder)
	j, err := setup.Open(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	checkShares(t, j)
}

func checkShares(t *testing.T, j *setup.Job) {
	weights, trained := j.Student.NewState(), mem.New()
	j.Student.Init(weights, 3)
	if err := nn.SaveFolder(t.Context(), trained, j.Student, weights, j.StudentConfig, nil); err != nil {
		t.Fatal(err)
	}
	want, err := evaluate.Evaluate(t.Context(), j, trained, evaluate.Config{Threads: 2})
	if err != nil {
		t.Fatal(err)
	}
	store := storage.Prefix(runfile.Guard(mem.New()), "evaluation-shares") // as a worker has it
	for lane := range j.Spec.Lanes {
		c := evaluate.Config{Threads: 2, Shares: &evaluate.Shares{Bucket: store}}
		if err := evaluate.ComputeShare(t.Context(), j, weights, nil, []int{lane}, c); err != nil {
			t.Fatal(err)
		}
		got, err := evaluate.Evaluate(t.Context(), j, trained, c)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("with %d lanes: %+v, %v; want %+v", lane+1, got, err, want)
		}
		found, missed := c.Shares.Found.Load(), c.Shares.Missed.Load()
		if found == 0 || (missed == 0) != (lane == j.Spec.Lanes-1) {
			t.Errorf("with %d lanes, %d outputs were found and %d missed", lane+1, found, missed)
		}
	}
}
