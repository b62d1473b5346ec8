package carry

import (
	"fmt"
	"image"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
)

// A score has the same bits however the lanes are spread over workers. Images without a label do not count.
func TestSharedScore(t *testing.T) {
	folder := t.TempDir()
	w, err := dataset.NewWriter(testbucket.Open(t, "file://"+filepath.ToSlash(folder)+"/images"), dataset.WriterOptions{Classes: []string{"a", "b"}})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 15 {
		m := image.NewGray(image.Rect(0, 0, 8, 8))
		m.Pix[4*i] = 255
		if err := w.Add(t.Context(), fmt.Sprint(i, ".png"), i%3-1, testfile.PNG(t, m)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(folder, "job.yaml")
	testfile.Write(t, file, []byte("name: dots\ndataset: {train: images, test: images}\nstudent: {architecture: resnet10_cifar, width: 0.25, size: 28}\n"+
		"batch: 8\nlanes: 4\nsteps: 1\ncheckpoint: {metric: "+job.MetricHeldOut+", keep_best: 1}\n"))
	spec, err := job.Load(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	j, err := setup.Open(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	v, err := newValidator(t.Context(), j)
	if err != nil {
		t.Fatal(err)
	}
	weights := j.Student.NewState()
	j.Student.Init(weights, 1)
	want, err := v.score(t.Context(), weights)
	if err != nil || want.of != 10 || want.loss <= 0 {
		t.Fatalf("%+v, %v", want, err)
	}
	var sums []int64
	var got score
	for _, lanes := range [][]int{{3, 0}, {}, {2}, {1}} { // the last worker has the marks of all
		got, err = v.scoreShared(t.Context(), weights, lanes, func(marks []int64) error {
			for i, m := range sums {
				marks[i] += m
			}
			sums = slices.Clone(marks)
			return nil
		})
	}
	if err != nil || got != want {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}
}
