package teach_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/job/setup"
	"pupil/internal/model"
	"pupil/internal/teach"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/teststudent"
	"pupil/storage"
)

var fruit = []string{"apple", "banana", "lime"}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// orchard is a folder with packed images of fruit and a teacher.
type orchard struct {
	folder  string
	teacher *model.Model
}

// newOrchard takes images as teststudent.Pack does. Those of the class "?" have no label.
func newOrchard(t *testing.T, images ...[]string) orchard {
	folder := t.TempDir()
	teststudent.Pack(t, filepath.Join(folder, "train"), fruit, slices.Concat(images...)...)
	return orchard{folder, teststudent.Write(t, filepath.Join(folder, "teacher"), 1)}
}

// partlyLabelled has four labelled images of each fruit, and then five unlabelled ones. The fruit of image i is number i % 3.
func partlyLabelled(t *testing.T) orchard {
	return newOrchard(t, teststudent.Series(0, 4, fruit...), teststudent.Series(10, 5, "?=apple", "?=banana", "?=lime"))
}

// open returns a job that only extracts features, with more keys of its teacher. The run may be nil.
func (o orchard) open(t *testing.T, run storage.Bucket, keys ...string) *setup.Job {
	t.Helper()
	text := "name: fruit\ndataset: {train: train}\nteacher: {" + strings.Join(append(keys, "model: teacher", "only: true"), ", ") + "}\n"
	j, err := setup.OpenWarm(t.Context(), teststudent.Spec(t, o.folder, text), run, nil)
	check(t, err)
	return j
}

// images returns the files of a job's images.
func images(t *testing.T, j *setup.Job) (all [][]byte) {
	t.Helper()
	for i := range j.Data.Count() {
		_, data, err := j.Data.Sample(t.Context(), i)
		check(t, err)
		all = append(all, data)
	}
	return all
}

// seen returns the numbers of the images that an extraction has, and checks each one's features against the teacher's for that image alone.
func (o orchard) seen(t *testing.T, j *setup.Job, s *teach.Extraction) (numbers []int) {
	t.Helper()
	all := images(t, j)
	check(t, s.Features(func(sum string, got []float32) error {
		i := slices.IndexFunc(all, func(image []byte) bool { return dataset.Sum(image) == sum })
		if i < 0 {
			t.Fatalf("no image has the checksum %s", sum)
		}
		if off := testmodel.Distance(got, teststudent.Features(t, o.teacher, all[i])); !(off < 1e-4) {
			t.Errorf("the features of image %d are off by %g", i, off)
		}
		numbers = append(numbers, i)
		return nil
	}))
	return numbers
}
