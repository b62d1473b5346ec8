package sweep

import (
	"fmt"
	"image"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/tools/testfile"
)

// images writes two classes of six images of noise.
func images(t *testing.T, seed uint64) string {
	t.Helper()
	folder, r := t.TempDir(), random.New(random.PurposeTest, seed)
	for i := range 12 {
		m := image.NewGray(image.Rect(0, 0, 16, 16))
		for k := range m.Pix {
			m.Pix[k] = uint8(r.IntN(256))
		}
		class := filepath.Join(folder, fmt.Sprint("class", i%2))
		testfile.Write(t, filepath.Join(class, fmt.Sprint(i, ".png")), testfile.PNG(t, m))
	}
	return folder
}

// threeFolds are the runs of one setting on a folder of images.
func threeFolds(t *testing.T, images, folder string) []task {
	t.Helper()
	s := &sweep{Job: "fashion.job.yaml", Seeds: 3, Folds: 3, settings: []setting{{name: "a"}}}
	tasks, err := Options{Images: images, Folder: folder}.tasks(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	return tasks
}

// TestFolds: each image is measured in one run, and trained on in the others.
func TestFolds(t *testing.T) {
	uses := map[string]string{}
	for _, task := range threeFolds(t, images(t, 1), t.TempDir()) {
		for use, place := range map[string]string{"t": task.spec.Dataset.Train, "m": task.spec.Dataset.Test} {
			d, err := openDataset(t.Context(), place)
			if err != nil {
				t.Fatal(err)
			}
			for i := range d.Manifest().Count {
				_, data, err := d.Sample(t.Context(), i)
				if err != nil {
					t.Fatal(err)
				}
				uses[dataset.Sum(data)] += fmt.Sprint(use, task.seed)
			}
		}
	}
	count := map[string]int{}
	for _, use := range uses {
		count[use]++
	}
	if got, want := fmt.Sprint(count), "map[m1t2t3:4 t1m2t3:4 t1t2m3:4]"; got != want {
		t.Errorf("images by their uses: %s, want %s", got, want)
	}
	if _, err := (&sweep{Seeds: 3, Folds: 2}).packFolds(t.Context(), "", ""); err == nil || !strings.Contains(err.Error(), "folds: 2") {
		t.Errorf("more seeds than folds: error %v", err)
	}
}

func TestResultsBelongToTheirImages(t *testing.T) {
	folder := t.TempDir()
	first := threeFolds(t, images(t, 1), folder)[0].key
	if moved := threeFolds(t, images(t, 1), folder)[0].key; moved != first {
		t.Errorf("the same images in another folder: %v and %v", first, moved)
	}
	if other := threeFolds(t, images(t, 2), folder)[0].key; other == first {
		t.Errorf("other images would be given the result of %v", first)
	}
}

// A path is taken from the current folder, not from the job's.
func TestTeacherFromHere(t *testing.T) {
	job, err := filepath.Abs("fashion.job.yaml")
	if err != nil {
		t.Fatal(err)
	}
	f := Options{Images: images(t, 1), Folder: t.TempDir(), Teacher: "fashion-teacher"}
	t.Chdir("../../../deploy/examples")
	if _, err := f.tasks(t.Context(), &sweep{Job: job, Seeds: 1, Folds: 2, settings: []setting{{name: "a"}}}); err != nil {
		t.Error(err)
	}
}

// A teacher from another setting has learnt on its student's own fold, and its job is part of the student's key.
func TestTaughtBySetting(t *testing.T) {
	f := Options{Images: images(t, 1), Folder: t.TempDir(), Only: "second"}
	tasks := func(epochs, teacher string) ([]task, error) {
		return f.tasks(t.Context(), &sweep{Job: "fashion.job.yaml", Seeds: 2, Folds: 2, settings: []setting{
			{name: "first", overrides: []string{"epochs=" + epochs}}, {name: "second", teacher: teacher},
		}})
	}
	short, err := tasks("1", "first")
	if err != nil {
		t.Fatal(err)
	}
	long, err := tasks("2", "first")
	if err != nil {
		t.Fatal(err)
	}
	for i, s := range short {
		if s.teacher.spec.Dataset.Train != s.spec.Dataset.Train || !s.teacher.teaches || s.teaches {
			t.Errorf("seed %d is taught by %+v", s.seed, s.teacher)
		}
		if s.key == long[i].key {
			t.Errorf("seed %d would be given the result of another teacher", s.seed)
		}
	}
	if _, err := tasks("1", "second"); err == nil || !strings.Contains(err.Error(), "no setting before it") {
		t.Errorf("its own teacher: error %v", err)
	}
}
