package feed_test

import (
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage/mem"
	"pupil/worker/feed"
)

// A dataset that was packed before its manifest named a decoding is trained on with the pixels of that time.
func TestDatasetKeepsItsDecoding(t *testing.T) {
	data := testfile.Read(t, "../../augment/testdata/progressive-420.jpg")
	b := mem.New()
	w, err := dataset.NewWriter(b, dataset.WriterOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Add(t.Context(), "a.jpg", -1, data); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	p := pipeline(t, augment.Config{})
	var seen [2][]float32
	for i, by := range []augment.Decoding{augment.Interpolated, augment.Repeated} {
		if by == augment.Repeated {
			m := open(t, b).Manifest()
			m.Decoding = ""
			old := testfile.Marshal(t, m)
			testbucket.Write(t, b, dataset.ManifestKey, old)
		}
		d := open(t, b)
		c := feed.Config{Data: d, Order: order(d, 1, 1, 1), Views: views(t, nil, p)}
		got, _, err := run(t, c, []int{0}, 0, 1)
		if err != nil {
			t.Fatal(err)
		}
		img, _, err := by.Decode(data, 1, c.Views.Background(), 0)
		if err != nil {
			t.Fatal(err)
		}
		want := make([]float32, size*size)
		p.Apply(want, img, augment.Key{View: augment.StudentView})
		if seen[i] = got[0][0].Student; !slices.Equal(seen[i], want) {
			t.Errorf("decoding %v: other pixels", by)
		}
	}
	if slices.Equal(seen[0], seen[1]) {
		t.Error("both decodings give the same, so that this tests nothing")
	}
}
