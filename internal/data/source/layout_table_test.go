package source_test

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/tools/testfile"
)

// TestTablesOfLabels: images that are in one folder have the classes of a table, which is named or lies where data sets have it.
func TestTablesOfLabels(t *testing.T) {
	a := grey(t, 3, 1)
	table := "id,label\n1,cat\n2,dog\n3,cat\n4,dog\n"
	want := []string{"cat/1.png", "cat/3.png", "dog/2.png", "dog/4.png"}
	for name, tt := range map[string]struct{ folder, file, place, content string }{
		"in the folder":  {"", "labels.csv", "", table},
		"beside it":      {"train", "train.csv", "train", table},
		"Kaggle":         {"train", "labels.csv", "train", table},
		"Tiny ImageNet":  {"images", "val_annotations.txt", "", "1.png\tcat\t0\t0\n2.png\tdog\t0\t0\n3.png\tcat\t1\t1\n4.png\tdog\t1\t1\n"},
		"a list":         {"images", "val.txt", "", "images/1.png cat\nimages/2.png dog\nimages/3.png cat\nimages/4.png dog\n"},
		"no labels":      {"", "notes.txt", "", "1 is nice\n"},
		"captions alone": {"", "captions.csv", "", "1,a cat\n2,a dog\n3,two cats\n4,no dog\n"},
	} {
		root := t.TempDir()
		for _, n := range []string{"1", "2", "3", "4"} {
			testfile.Write(t, filepath.Join(root, tt.folder, n+".png"), a)
		}
		testfile.Write(t, filepath.Join(root, tt.file), []byte(tt.content))
		got, s := found(t, filepath.Join(root, tt.place))
		for i := range got { // an image is named by its path
			got[i] = strings.Replace(got[i], "images/", "", 1)
		}
		if strings.HasPrefix(name, "no labels") || strings.HasPrefix(name, "captions") {
			if len(s.Classes) > 0 {
				t.Errorf("%s: classes %q", name, s.Classes)
			}
			continue
		}
		if !slices.Equal(got, want) || len(s.Notes) > 0 || !strings.Contains(s.Layout, tt.file) || len(s.Others) > 0 {
			t.Errorf("%s: %q, notes %q, others %v; want %q", name, got, s.Notes, s.Others, want)
		}
	}
}

// TestEncodingsOfTables: a table that is found next to images is not passed over because its text cannot be read; a note of anybody's is.
func TestEncodingsOfTables(t *testing.T) {
	root := t.TempDir()
	for _, n := range []string{"1", "2", "3", "4"} {
		testfile.Write(t, filepath.Join(root, n+".png"), grey(t, 3, 1))
	}
	testfile.Write(t, filepath.Join(root, "readme.txt"), []byte("\xe7\xfa\xe5\xec \xeb\xec\xe1\n"))
	if s, err := source.Open(t.Context(), root, source.Options{}); err != nil || len(s.Classes) != 0 {
		t.Errorf("a note in an unknown encoding: %v", err)
	}
	testfile.Write(t, filepath.Join(root, "labels.csv"), []byte("1,\xe7\xfa\xe5\xec\n2,\xeb\xec\xe1\n3,\xe7\xfa\xe5\xec\n4,\xeb\xec\xe1\n"))
	if _, err := source.Open(t.Context(), root, source.Options{}); err == nil || !strings.Contains(err.Error(), "--label-encoding") {
		t.Errorf("a table in an unknown encoding: %v", err)
	}
	s, err := source.Open(t.Context(), root, source.Options{Columns: labelfile.Columns{Encoding: "windows-1255"}})
	if err != nil || !slices.Equal(s.Classes, []string{"חתול", "כלב"}) {
		t.Errorf("its encoding is named: %+v, %v", s, err)
	}
	testfile.Write(t, filepath.Join(root, "labels.csv"), []byte("1,0\n2,1\n3,0\n4,1\n"))
	testfile.Write(t, filepath.Join(root, "classes.txt"), []byte("cat\nGda\xf1sk\n"))
	if _, err = source.Open(t.Context(), root, source.Options{}); err == nil || !strings.Contains(err.Error(), "classes.txt: its text cannot be read: line 2") {
		t.Errorf("a list of names in an unknown encoding: %v", err)
	}
}

// TestNamedTable: a table that is named counts before folders; what it does not name is refused, not taken without a class.
func TestNamedTable(t *testing.T) {
	root := t.TempDir()
	for _, name := range []string{"x/1.png", "y/2.png", "y/3.png"} {
		testfile.Write(t, filepath.Join(root, "photos", name), grey(t, 3, 1))
	}
	table := filepath.Join(root, "table.csv")
	testfile.Write(t, table, []byte("who;file\n1;x/1.png\n0;y/2.png\n1;z/9.png\n"))
	o := source.Options{Labels: table, Classes: []string{"anna", "bert"}, Columns: labelfile.Columns{Label: "who"}}
	s, err := source.Open(t.Context(), filepath.Join(root, "photos"), o)
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Images) != 2 || s.Images[0].Label != 1 || s.Images[1].Label != 0 || s.Images[0].Name != "x/1.png" {
		t.Errorf("images %+v", s.Images)
	}
	if len(s.Refused) != 1 || !strings.Contains(s.Refused[0].Reason, "no class for it") || len(s.Notes) != 1 {
		t.Errorf("refused %v, notes %q", s.Refused, s.Notes)
	}
}

// TestNamesOfIDXLabels: the files of MNIST are called in several ways.
func TestNamesOfIDXLabels(t *testing.T) {
	images, marks := testfile.IDXFiles(t, 6)
	for _, names := range [][2]string{
		{"train-images-idx3-ubyte", "train-labels-idx1-ubyte"},
		{"train-images.idx3-ubyte", "train-labels.idx1-ubyte"},
		{"t10k-images.idx3-ubyte", "t10k-labels-idx1-ubyte"},
		{"images.idx", "labels.idx"},
		{"train-images-idx3-ubyte", ""},
	} {
		root := t.TempDir()
		for i, from := range []string{images, marks} {
			if names[i] != "" {
				testfile.Write(t, filepath.Join(root, names[i]), testfile.Read(t, from))
			}
		}
		s := open(t, filepath.Join(root, names[0]))
		if want := 3; names[1] != "" && len(s.Classes) != want || names[1] == "" && len(s.Notes) != 1 {
			t.Errorf("%q: classes %q, notes %q", names, s.Classes, s.Notes)
		}
	}
}

// TestFoldersOfSets: the folders of MNIST and of CIFAR have a part to train on and one to test with.
func TestFoldersOfSets(t *testing.T) {
	images, marks := testfile.IDXFiles(t, 6)
	mnist, cifar := t.TempDir(), t.TempDir()
	for _, part := range []string{"train", "t10k"} {
		testfile.Write(t, filepath.Join(mnist, part+"-images-idx3-ubyte"), testfile.Read(t, images))
		testfile.Write(t, filepath.Join(mnist, part+"-images-idx3-ubyte.gz"), testfile.Read(t, images))
		testfile.Write(t, filepath.Join(mnist, part+"-labels-idx1-ubyte"), testfile.Read(t, marks))
	}
	for i, name := range []string{"data_batch_1.bin", "data_batch_2.bin", "test_batch.bin"} {
		record := append([]byte{byte(i % 2)}, bytes.Repeat([]byte{200}, 1024)...)
		testfile.Write(t, filepath.Join(cifar, name), append(append(record, bytes.Repeat([]byte{100}, 1024)...), bytes.Repeat([]byte{50}, 1024)...))
	}
	testfile.Write(t, filepath.Join(cifar, "batches.meta.txt"), []byte("airplane\nautomobile\n\n"))
	for folder, want := range map[string][2]string{
		mnist: {"0/00000.png 0/00003.png 1/00001.png 1/00004.png 2/00002.png 2/00005.png", "0/00000.png 0/00003.png 1/00001.png 1/00004.png 2/00002.png 2/00005.png"},
		cifar: {"airplane/00000.png automobile/00001.png", "airplane/00000.png"},
	} {
		splits, err := source.Splits(t.Context(), folder)
		if err != nil || len(splits) != 2 || splits[0].Name != splitname.Train || splits[1].Name != splitname.Test {
			t.Fatalf("%s: %v, %v", folder, splits, err)
		}
		for i, split := range splits {
			if got, _ := found(t, split.Place); strings.Join(got, " ") != want[i] {
				t.Errorf("%s: %q, want %s", split.Place, got, want[i])
			}
		}
	}
	s := open(t, filepath.Join(cifar, "test_batch.bin"))
	if m, err := augment.Decode(read(t, s.Images[0]), 3); err != nil || !slices.Equal(m.Pix[:3], []uint8{200, 100, 50}) {
		t.Errorf("a pixel is %v, %v", m.Pix[:3], err)
	}
	for labels, images := range map[int]int{1: 4000, 2: 5000} {
		testfile.Write(t, filepath.Join(cifar, "test.bin"), make([]byte, images*(3072+labels)))
		if s, err := source.Open(t.Context(), filepath.Join(cifar, "test.bin"), source.Options{}); err != nil || len(s.Images) != images {
			t.Errorf("%d labels an image: %v", labels, err)
		}
	}
	testfile.Write(t, filepath.Join(cifar, "test_batch.bin"), make([]byte, 3000))
	if _, err := source.Open(t.Context(), filepath.Join(cifar, "test_batch.bin"), source.Options{}); err == nil || !strings.Contains(err.Error(), "download it again") {
		t.Errorf("half a batch: %v", err)
	}
}
