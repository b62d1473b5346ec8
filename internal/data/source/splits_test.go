package source_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

func TestSplits(t *testing.T) {
	for _, c := range []struct{ files, want string }{
		{"train/cat/1.png train/dog/2.png test/cat/3.png", "train:train test:test"},
		{"Training/cat/1.png Validation/cat/2.png notes.txt", "train:Training val:Validation"},
		{"train/1.png val/2.png test/3.png", "train:train val:val test:test"},
		{"train/all.tar val/all.tar", "train:train val:val"},
		{"train/1.png bus/2.png", ""},   // classes
		{"train/1.png train/2.png", ""}, // one class
		{"val/1.png test/2.png", ""},
		{"train/1.png val/2.png valid/3.png", ""}, // which of them?
		{"train/1.png test/2.png 3.png", ""},
	} {
		root := t.TempDir()
		for name := range strings.FieldsSeq(c.files) {
			testfile.Write(t, filepath.Join(root, name), nil)
		}
		splits, err := source.Splits(t.Context(), root)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, s := range splits {
			got = append(got, s.Name+":"+s.Place[strings.LastIndex(s.Place, "/")+1:])
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: splits %q, want %q", c.files, got, c.want)
		}
	}
}

// TestKaggleMNIST: that archive has each file twice, once in a folder of its own, where the labels are not next to the images.
func TestKaggleMNIST(t *testing.T) {
	images, labels := testfile.IDXFiles(t, 6)
	root := t.TempDir()
	for _, split := range []string{"train", "t10k"} {
		for from, name := range map[string]string{images: split + "-images-idx3-ubyte", labels: split + "-labels-idx1-ubyte"} {
			data := testfile.Read(t, from)
			testfile.Write(t, filepath.Join(root, name, name), data)
			testfile.Write(t, filepath.Join(root, strings.Replace(name, "-idx", ".idx", 1)), data)
		}
	}
	splits, err := source.Splits(t.Context(), root)
	if err != nil || len(splits) != 2 {
		t.Fatalf("%+v, %v", splits, err)
	}
	for _, split := range splits {
		s, err := source.Open(t.Context(), split.Place, source.Options{})
		if err != nil || len(s.Images) != 6 || len(s.Classes) == 0 || s.Images[0].Label < 0 {
			t.Errorf("%s: %+v, %v", split.Place, s, err)
		}
	}
}
