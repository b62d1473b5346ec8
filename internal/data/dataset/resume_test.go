package dataset_test

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage/mem"
	"pupil/storage/storagetest"
)

func digestOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// TestImportResumes cuts an import at every Put and Delete, in every way, and calls it again: the bytes are those of an import
// that was not cut, and whole shards are not made again.
func TestImportResumes(t *testing.T) {
	root := t.TempDir()
	for i := range 11 {
		testfile.Write(t, filepath.Join(root, []string{"a", "b"}[i%2], fmt.Sprintf("%d.png", i)), grey(t, i+1, uint8(i)))
	}
	testfile.Write(t, filepath.Join(root, "a", "broken.png"), []byte("broken"))
	s, err := intake.OpenSource(t.Context(), root, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := dataset.Import(t.Context(), mem.New(), s, dataset.ImportOptions{}); !errors.Is(err, imagefile.ErrImage) || !strings.Contains(err.Error(), "broken.png") {
		t.Errorf("a broken image: %v, want an error that names it", err)
	}
	o := dataset.ImportOptions{ShardSize: 3, KeepGoing: true}
	whole := mem.New()
	_, wantRefused, err := dataset.Import(t.Context(), whole, s, o)
	if err != nil || len(wantRefused) != 1 {
		t.Fatal(wantRefused, err)
	}
	want := content(t, whole)
	resumed := 0
	for _, fault := range []storagetest.Fault{storagetest.Lost, storagetest.Late} {
		for k, done := 0, false; !done; k++ {
			b := mem.New()
			faulty := &storagetest.Faulty{Bucket: b, At: k, Fault: fault}
			_, _, err := dataset.Import(t.Context(), faulty, s, o)
			done = len(faulty.Log()) <= k
			if done != (err == nil) {
				t.Fatalf("fault at %d: %v", k, err)
			}
			if content(t, b)["manifest.json"] != nil {
				if _, _, err := dataset.Import(t.Context(), b, s, o); err == nil {
					t.Error("a second import into a whole dataset gave no error")
				}
				if err := readAll(t, b); err != nil {
					t.Errorf("%s at %d: %v", fault, k, err)
				}
				continue
			}
			again := &storagetest.Faulty{Bucket: b, At: -1}
			_, refused, err := dataset.Import(t.Context(), again, s, o)
			if err != nil || !reflect.DeepEqual(content(t, b), want) || !reflect.DeepEqual(refused, wantRefused) {
				t.Errorf("%s at %d: the second import gives other bytes, or refuses %v, %v", fault, k, refused, err)
			}
			if !slices.Contains(again.Log(), "put shard-00000.tar") {
				resumed++
			}
		}
	}
	if resumed < 10 {
		t.Errorf("only %d imports went on where they were", resumed)
	}
}

// TestImportOfAnotherSourceBeginsAnew interrupts an import and calls it with other options: nothing of the first stays.
func TestImportOfAnotherSourceBeginsAnew(t *testing.T) {
	root := t.TempDir()
	for i := range 9 {
		testfile.Write(t, filepath.Join(root, fmt.Sprintf("%d.png", i)), grey(t, i+1, uint8(i)))
	}
	s, err := intake.OpenSource(t.Context(), root, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	b := mem.New()
	cut := &storagetest.Faulty{Bucket: b, At: 7}
	if _, _, err := dataset.Import(t.Context(), cut, s, dataset.ImportOptions{ShardSize: 2}); !errors.Is(err, storagetest.ErrInjected) {
		t.Fatal(err)
	}
	clean := mem.New()
	for _, x := range []*mem.Bucket{b, clean} {
		if _, _, err := dataset.Import(t.Context(), x, s, dataset.ImportOptions{ShardSize: 4}); err != nil {
			t.Fatal(err)
		}
	}
	if !reflect.DeepEqual(content(t, b), content(t, clean)) {
		t.Error("something of the first import is left")
	}
}

// TestShardsAreASource packs a dataset, and packs its shards again.
func TestShardsAreASource(t *testing.T) {
	root := t.TempDir()
	b := testbucket.Folder(t, root)
	w, err := dataset.NewWriter(b, dataset.WriterOptions{ShardSize: 4, Classes: classes})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 8 {
		if err := w.Add(t.Context(), fmt.Sprintf("%d.png", i), i%2, grey(t, i+1, uint8(i))); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	again := mem.New()
	m, err := importFolder(t.Context(), again, root, dataset.ImportOptions{})
	if err != nil || m.Count != 8 || !slices.Equal(m.Classes, classes) {
		t.Errorf("%+v, %v", m, err)
	}
}
