package extract_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/progress"
	"pupil/internal/base/usage"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/teach/extract"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/teststudent"
)

var fruit = []string{"apple", "banana", "lime"}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newTeacher returns a folder with a network in "teacher", and gives the test a feature cache of its own.
func newTeacher(t *testing.T) (string, *model.Model) {
	t.Setenv(featurecache.FolderVariable, t.TempDir())
	folder := t.TempDir()
	return folder, teststudent.Write(t, filepath.Join(folder, "teacher"), 1)
}

func TestEachVisitsInOrder(t *testing.T) {
	folder, teacher := newTeacher(t)
	x, err := extract.Open(t.Context(), feature.Spec{Address: filepath.Join(folder, "teacher")})
	check(t, err)
	var images [][]byte
	for i := range 20 {
		images = append(images, teststudent.Fruit(t, fruit[i%3], uint64(i)))
	}
	read, visited := func(i int) ([]byte, error) { return images[i], nil }, 0
	check(t, x.Each(t.Context(), len(images), read, func(i int, got []float32) {
		if off := testmodel.Distance(got, teststudent.Features(t, teacher, images[visited])); i != visited || len(got) != x.Width() || !(off < 1e-4) {
			t.Errorf("visit %d is of image %d, with %d features that are off by %g", visited, i, len(got), off)
		}
		visited++
	}))
	if visited != len(images) {
		t.Errorf("%d images were visited", visited)
	}
	images[7] = []byte("no image")
	if err := x.Each(t.Context(), len(images), read, func(int, []float32) {}); !errors.Is(err, model.ErrBroken) {
		t.Errorf("with a broken image: error %v", err)
	}
}

// write runs Write on a folder's "photos", and returns what it prints.
func write(t *testing.T, folder string, o extract.WriteOptions) (*extract.Written, []byte, error) {
	if err := o.Complete(); err != nil {
		return nil, nil, err
	}
	var out bytes.Buffer
	meter := func(what, unit string) *progress.Meter { return progress.New(io.Discard, false, what, unit) }
	runner := &inference.Runner{Out: &out, Err: io.Discard, Meter: meter, Threads: 1}
	m, err := inference.Open(t.Context(), filepath.Join(folder, "teacher"))
	check(t, err)
	w, err := extract.Write(t.Context(), runner, m, []string{filepath.Join(folder, "photos")}, o)
	return w, out.Bytes(), err
}

func writePhotos(t *testing.T, folder string) {
	for _, class := range fruit {
		testfile.Write(t, filepath.Join(folder, "photos", class, "0.png"), teststudent.Fruit(t, class, 0))
	}
}

func TestWriteNormalises(t *testing.T) {
	folder, teacher := newTeacher(t)
	writePhotos(t, folder)
	w, out, err := write(t, folder, extract.WriteOptions{Out: "-", Output: "pooled", Normalize: true})
	check(t, err)
	rows := 0
	for line := range bytes.Lines(out) {
		var row struct {
			Class    string
			Features []float32
		}
		check(t, json.Unmarshal(line, &row))
		var length, plain, product float64
		for k, v := range teststudent.Features(t, teacher, teststudent.Fruit(t, row.Class, 0)) {
			length, plain, product = math.Hypot(length, float64(row.Features[k])), math.Hypot(plain, float64(v)), product+float64(v*row.Features[k])
		}
		if rows++; !(math.Abs(length-1) < 1e-4 && math.Abs(product/plain-1) < 1e-4) {
			t.Errorf("the %s has the length %g, and the cosine %g with its plain features", row.Class, length, product/plain)
		}
	}
	if rows != 3 || w.Images != 3 {
		t.Errorf("%d rows were printed of %+v", rows, w)
	}
}

func TestWriteReplacesOnlyItsOwnFiles(t *testing.T) {
	folder, _ := newTeacher(t)
	writePhotos(t, folder)
	o := extract.WriteOptions{Out: filepath.Join(folder, "features.csv"), Output: "pooled"}
	for range 2 {
		_, _, err := write(t, folder, o)
		check(t, err)
	}
	edited := bytes.Replace(testfile.Read(t, o.Out), []byte(",lime,"), []byte(",lemon,"), 1)
	testfile.Write(t, o.Out, edited)
	if _, _, err := write(t, folder, o); err == nil || !bytes.Equal(testfile.Read(t, o.Out), edited) {
		t.Errorf("an edited table was replaced, error %v", err)
	}
	testfile.Write(t, filepath.Join(folder, "photos", "lime", "1.png"), teststudent.Fruit(t, "lime", 1)[:200])
	o.Replace = true
	if _, _, err := write(t, folder, o); err == nil || !bytes.Equal(testfile.Read(t, o.Out), edited) {
		t.Errorf("a failure has changed the table, error %v", err)
	}
	check(t, os.Remove(filepath.Join(folder, "photos", "lime", "1.png")))
	if _, _, err := write(t, folder, o); err != nil || bytes.Equal(testfile.Read(t, o.Out), edited) {
		t.Errorf("the table was not replaced on request, error %v", err)
	}
}

func TestWriteRefusesWrongOptions(t *testing.T) {
	folder, _ := newTeacher(t)
	writePhotos(t, folder)
	in := func(name string) string { return filepath.Join(folder, name) }
	for want, o := range map[string]extract.WriteOptions{
		"with --format":            {Out: in("features.doc"), Output: "pooled"},
		"give pooled, logits":      {Out: "-", Output: "everything"},
		"this model has none":      {Out: "-", Output: "logits"},
		"to standard output; give": {Out: "-", Output: "pooled", Format: "npy"},
		"not to a bucket":          {Out: "s3://bucket/features.csv", Output: "pooled"},
		"does not exist":           {Out: in("nowhere/features.csv"), Output: "pooled"},
		"--names is only for .npy": {Out: in("features.csv"), Output: "pooled", Names: in("names.txt")},
	} {
		if _, _, err := write(t, folder, o); !errors.Is(err, usage.Err) || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%+v: error %v, want %q", o, err, want)
		}
	}
}
