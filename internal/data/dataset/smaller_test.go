package dataset_test

import (
	"bytes"
	"image"
	"image/jpeg"
	"path/filepath"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
	"pupil/storage/mem"
)

// TestSmaller: large images are packed in the size that was asked for, also when an import continues that had begun with another one.
func TestSmaller(t *testing.T) {
	root := t.TempDir()
	var large bytes.Buffer
	if err := jpeg.Encode(&large, image.NewGray(image.Rect(0, 0, 600, 400)), nil); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(root, "1.jpg"), large.Bytes())
	stamps := map[string]bool{}
	for side, want := range map[int]int{0: 400, 100: 100, 390: 400} {
		s, err := intake.OpenSource(t.Context(), root, source.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if side > 0 {
			s.Smaller(side)
		}
		if _, err := s.Survey(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		stamps[s.Images[0].PackedStamp()] = true
		if want := len(s.Images); side == 100 && s.Larger() != want || side != 100 && s.Larger() != 0 {
			t.Errorf("with %d pixels %d are larger", side, s.Larger())
		}
		if width, height, err := s.Images[0].FileSize(t.Context()); err != nil || width != 600 || height != 400 {
			t.Errorf("with %d pixels the file has %d x %d, %v", side, width, height, err)
		}
		b := mem.New()
		if _, _, err := dataset.Import(t.Context(), b, s, dataset.ImportOptions{}); err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		d, err := dataset.Open(t.Context(), b)
		if err != nil {
			t.Fatal(err)
		}
		_, data, err := d.Sample(t.Context(), 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, height, err := augment.Describe(data); err != nil || height != want {
			t.Errorf("with %d pixels it is %d high, %v; want %d", side, height, err, want)
		}
		if known, err := d.Known(t.Context()); err != nil || !slices.Contains(known, dataset.Sum(large.Bytes())) {
			t.Errorf("with %d pixels the file is not known again: %v, %v", side, known, err)
		}
	}
	if len(stamps) != 3 {
		t.Errorf("an import would go on with images of other sizes: %v", stamps)
	}
}
