package featurefile_test

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/learn/featurefile"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/mem"
	"pupil/storage/npy"
)

// write saves a matrix of two columns with its names, and returns the path of the .npy.
func write(t *testing.T, names string, values ...float32) string {
	file := filepath.Join(t.TempDir(), "features.npy")
	testfile.Write(t, file, npy.Append(npy.Encode(len(values)/2, 2), values))
	testfile.Write(t, featurefile.NamesOf(file), []byte(names))
	return file
}

func open(t *testing.T, file string) *featurefile.File {
	t.Helper()
	f, err := featurefile.Open(t.Context(), file)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// counting is a matrix whose row i is (i, 1).
func counting(rows int) (values []float32) {
	for i := range rows {
		values = append(values, float32(i), 1)
	}
	return values
}

// pair returns the images' rows, -1 for none, and all that is said of them.
func pair(t *testing.T, f *featurefile.File, images ...string) (rows []int, said string) {
	t.Helper()
	p, err := f.Pair(images)
	if err != nil {
		t.Fatal(err)
	}
	for i := range images {
		row, ok := p.Row(i)
		if !ok {
			row = -1
		}
		rows = append(rows, row)
	}
	return rows, strings.Join(append(p.Explain(0, len(images), ""), p.Ignored()...), "\n")
}

func TestNamesOfOtherMachines(t *testing.T) {
	images := []string{"photos/train/cat/1.jpg", "photos/train/dog/1.jpg", "photos/test/cat/1.jpg", "photos/train/dog/é 2.jpg"}
	lines := "P/test/cat/1.jpg\nP/train/dog/é 2.jpg\nP/train/cat/1.jpg\nP/train/dog/1.jpg"
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(lines) }
	for _, names := range []string{
		with("P", "photos"),
		with("P/", "") + "\n\n",
		with("P", "./photos"),
		with("P", "/mnt/gpu/pets", "é", "e\u0301"),
		with("P", "s3://bucket/all"),
		with("P", "/content/data", ".jpg", ""),
		"\ufeff" + with("P", `D:\Users\me\photos`, "/", `\`, "\n", "\r\n"),
	} {
		if rows, said := pair(t, open(t, write(t, names, counting(4)...)), images...); !slices.Equal(rows, []int{2, 3, 0, 1}) || said != "" {
			t.Errorf("%q gives the rows %v. %s", names, rows, said)
		}
	}
}

func TestNamesakesInAnotherSplit(t *testing.T) {
	f := open(t, write(t, "pets/test/cat/1.jpg\npets/test/dog/1.jpg\npets/train/cat/1.jpg\npets/train/dog/1.jpg", counting(4)...))
	for split, want := range map[string][]int{"train": {2, 3}, "test": {0, 1}, "val": {-1, -1}} {
		if rows, said := pair(t, f, "/home/pets/"+split+"/cat/1.jpg", "/home/pets/"+split+"/dog/1.jpg"); !slices.Equal(rows, want) {
			t.Errorf("%s gets the rows %v. %s", split, rows, said)
		}
	}
	f = open(t, write(t, "pets/test/cat/1.jpg\npets/test/dog/1.jpg\npets/test/dog/2.jpg", counting(3)...))
	if rows, _ := pair(t, f, "/home/pets/train/cat/1.jpg", "/home/pets/train/dog/1.jpg"); !slices.Equal(rows, []int{-1, -1}) {
		t.Errorf("the training images get the rows %v of the test images", rows)
	}
}

func TestReports(t *testing.T) {
	nan, inf := float32(math.NaN()), float32(math.Inf(-1))
	f := open(t, write(t, "a/good.jpg\na/nan.jpg\na/inf.jpg\na/big.jpg\na/zero.jpg\na/twice.jpg\na/twice.jpg\na/torn.jpg\na/torn.jpg\n1.jpg\na/gone.jpg",
		1, 2, nan, 1, 1, inf, 1e9, 1, 0, 0, 3, 4, 3, 4, 5, 6, 5, 7, 8, 9, 9, 9))
	rows, said := pair(t, f, "a/good.jpg", "a/nan.jpg", "a/inf.jpg", "a/big.jpg", "a/zero.jpg", "a/twice.jpg", "a/torn.jpg", "a/1.jpg", "b/1.jpg")
	if want := []int{0, -1, -1, -1, -1, 5, -1, -1, -1}; !slices.Equal(rows, want) {
		t.Errorf("the rows are %v, want %v", rows, want)
	}
	for _, want := range []string{
		`2 images have no row in features.npy, such as "a/1.jpg"`,
		`2 images have NaN or an infinity in features.npy, such as "a/nan.jpg"`,
		`1 image has a value beyond 65536 in features.npy, such as "a/big.jpg"`,
		`1 image has only zeros in features.npy, such as "a/zero.jpg"`,
		`1 image has several rows that differ in features.npy, such as "a/torn.jpg"`,
		`1 row of features.npy has a name that fits several images, such as "1.jpg"`,
		`1 row of features.npy has no image, such as "a/gone.jpg"`,
		`1 row of features.npy has the name of another row, such as "a/twice.jpg"`,
	} {
		if !strings.Contains(said, want) {
			t.Errorf("%s is not in:\n%s", want, said)
		}
	}
}

func TestRefusals(t *testing.T) {
	for want, file := range map[string]string{
		"it has 4 rows, but features.names.txt has 3 names": write(t, "a\nb\nc", counting(4)...),
		`remove the first line, "file"`:                     write(t, "file\na\nb\nc", counting(3)...),
		"save its transpose":                                write(t, "a\nb", counting(5)...),
		"all its rows are equal":                            write(t, "a\nb", 1, 2, 1, 2),
	} {
		if _, err := featurefile.Open(t.Context(), file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	file := write(t, "a\nb", counting(2)...)
	f := open(t, file)
	testfile.Write(t, file, npy.Append(npy.Encode(3, 2), counting(3)))
	if _, err := f.Append(nil, 0); err == nil || !strings.Contains(err.Error(), "has changed") {
		t.Errorf("a file that was replaced: %v", err)
	}
	if err := os.Remove(featurefile.NamesOf(file)); err != nil {
		t.Fatal(err)
	}
	if _, err := featurefile.Open(t.Context(), file); !errors.Is(err, storage.ErrNotFound) || !strings.Contains(err.Error(), "features.names.txt") {
		t.Errorf("without names: %v", err)
	}
}

func TestFortranOrder(t *testing.T) {
	file := write(t, "a\nb\nc", 1, 2, 3, 4, 5, 6)
	testfile.Write(t, file, bytes.Replace(testfile.Read(t, file), []byte("False"), []byte("True "), 1))
	if got, err := open(t, file).Append(nil, 2, 0); err != nil || !slices.Equal(got, []float32{3, 6, 1, 4}) {
		t.Errorf("%v, %v", got, err)
	}
}

// packed returns a dataset of different images, and their keys.
func packed(t *testing.T, side int, names ...string) (d *dataset.Dataset, keys []uint64) {
	b := mem.New()
	w, err := dataset.NewWriter(b, dataset.WriterOptions{})
	for i := 0; err == nil && i < len(names); i++ {
		data := testfile.PNG(t, image.NewGray(image.Rect(0, 0, side, side+i)))
		keys, err = append(keys, dataset.Key(dataset.Sum(data))), w.Add(t.Context(), names[i], -1, data)
	}
	if err == nil {
		err = w.Close(t.Context())
	}
	if err == nil {
		d, err = dataset.Open(t.Context(), b)
	}
	if err != nil {
		t.Fatal(err)
	}
	return d, keys
}

func TestTeach(t *testing.T) {
	train, keys := packed(t, 8, "1.png", "2.png", "3.png")
	places := [2]string{"file:///data/train", "file:///data/val"}
	for _, c := range []struct{ held, names string }{
		{"1.png", "/x/val/1.png\n/x/train/2.png\n/x/train/1.png"},
		{"4.png", "/x/train/4.png\n/x/train/2.png\n/x/train/1.png"}, // which were split when they were packed
	} {
		test, held := packed(t, 9, c.held)
		f := open(t, write(t, c.names, counting(3)...))
		saved := filepath.Join(t.TempDir(), "saved.npy")
		sums := []string{fmt.Sprintf("%016x", keys[0]), fmt.Sprintf("%016x", keys[1]), fmt.Sprintf("%016x", held[0])}
		sum, err := f.Save(t.Context(), saved, []int{2, 1, 0}, sums)
		if err != nil || sum != open(t, saved).SHA256 {
			t.Fatal(sum, err)
		}
		for _, f := range []*featurefile.File{f, open(t, saved)} {
			teacher, err := f.Teach(t.Context(), train, test, places)
			if err != nil {
				t.Fatal(err)
			}
			got, err := teacher.Features(keys[0], keys[1], held[0])
			if err != nil || !slices.Equal(got, []float32{2, 1, 1, 1, 0, 1}) || teacher.Has(keys[2]) || len(teacher.Notes) != 1 || !strings.Contains(teacher.Notes[0], "3.png") {
				t.Errorf("%s with %s: %v, %v, %q", f.Name, c.held, got, err, teacher.Notes)
			}
		}
	}
	if _, err := open(t, write(t, "1.png\n7.png", counting(2)...)).Teach(t.Context(), train, nil, places); err == nil || !strings.Contains(err.Error(), "1 of the 3 training images") {
		t.Errorf("with too few rows: %v", err)
	}
}
