package dataset_test

import (
	"bytes"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage/mem"
)

// The manifest names how images are decoded where that matters, and is what it always was where it does not.
func TestManifestNamesTheDecoding(t *testing.T) {
	for name, want := range map[string]augment.Decoding{
		"chroma-420.jpg": augment.Repeated, "rgb.webp": augment.Repeated, "interlaced.png": augment.Repeated,
		"progressive-420.jpg": augment.Interpolated, "lossy.webp": augment.Interpolated, "cmyk.jpg": augment.Interpolated,
	} {
		b := mem.New()
		w, err := dataset.NewWriter(b, dataset.WriterOptions{})
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range []string{name, "palette.png"} {
			if err := w.Add(t.Context(), file, -1, fixture(t, file)); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		data := testbucket.Read(t, b, dataset.ManifestKey)
		if named := bytes.Contains(data, []byte(`"decoding": "interpolated"`)); named != (want == augment.Interpolated) {
			t.Errorf("%s: the manifest is\n%s", name, data)
		}
		if got := openDataset(t, b).Decoding(); got != want {
			t.Errorf("%s: decoding %v, want %v", name, got, want)
		}
	}
}

func TestUnknownDecoding(t *testing.T) {
	b := mem.New()
	m := packed(t, b, 3, 3)
	m.Decoding = "sharpened"
	data := testfile.Marshal(t, m)
	testbucket.Write(t, b, dataset.ManifestKey, data)
	if _, err := dataset.Open(t.Context(), b); err == nil || !strings.Contains(err.Error(), "newer") {
		t.Errorf("got %v", err)
	}
}
