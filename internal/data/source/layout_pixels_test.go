package source_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

// TestPixelTables: MNIST and its kin as tables, in the ways that they are passed on.
func TestPixelTables(t *testing.T) {
	for name, table := range map[string]string{
		"train.csv":          "label,pixel0,pixel1,pixel2,pixel3\n0,1,2,3,4\n2,5,6,7,255\n",
		"from a spreadsheet": "\xef\xbb\xbf\"label\";\"1x1\";\"1x2\";\"2x1\";\"2x2\"\r\n\"0\";\"1\";\"2\";\"3\";\"4\"\r\n2;5;6;7;255\r\n\r\n",
		"fer2013.csv":        "emotion,pixels,Usage\n0,1 2 3 4,Training\n2,5 6 7 255,PublicTest\n",
	} {
		root := t.TempDir()
		testfile.Write(t, filepath.Join(root, "train.csv"), []byte(table))
		testfile.Write(t, filepath.Join(root, "submission.csv"), []byte("ImageId,Label\n1,0\n"))
		for _, place := range []string{root, filepath.Join(root, "train.csv")} {
			s, err := source.Open(t.Context(), place, source.Options{})
			if err != nil || len(s.Images) != 2 || !slices.Equal(s.Classes, []string{"0", "1", "2"}) || s.Images[1].Label != 2 {
				t.Errorf("%s: %+v, %v", name, s, err)
				continue
			}
			data, err := s.Images[1].Read(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if m, err := augment.Decode(data, 1); err != nil || m.Width != 2 || !slices.Equal(m.Pix, []uint8{5, 6, 7, 255}) {
				t.Errorf("%s: %+v, %v", name, m, err)
			}
		}
	}
	for row, want := range map[string]string{
		"0,1,2,3": "line 2: it has 3 pixels", "cat,1,2,3,4": `the label is "cat"`, "0,1,2,3,256": `pixel 4 is "256"`, "0,1,2,3,0.5": "must be an integer", "-1,1": "the label",
	} {
		place := filepath.Join(t.TempDir(), "train.csv")
		testfile.Write(t, place, []byte("label,pixel0\n"+row+"\n"))
		if _, err := source.Open(t.Context(), place, source.Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", row, err, want)
		}
	}
}

// FuzzPixels opens any rows: each image that comes out is square.
func FuzzPixels(f *testing.F) {
	f.Add("0,1,2,3,4\n")
	f.Add("7,\"1 2 3 4\"\n\n")
	f.Fuzz(func(t *testing.T, rows string) {
		place := filepath.Join(t.TempDir(), "train.csv")
		testfile.Write(t, place, []byte("label,pixels\n"+rows))
		s, err := source.Open(t.Context(), place, source.Options{})
		if err != nil {
			return
		}
		for _, m := range s.Images {
			data, err := m.Read(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if _, width, height, err := augment.Describe(data); err != nil || width != height {
				t.Error(fmt.Sprint(width, " x ", height), err)
			}
		}
	})
}
