package model_test

import (
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/model"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/storage/mem"
)

// What a network computes for the images of a packed dataset, it computes for the pixels that training sees.
func TestStreamKeepsADatasetsDecoding(t *testing.T) {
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
	d, err := dataset.Open(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	old := images.Of("a.jpg", -1, data)
	old.Decoding = augment.Repeated
	m := teststudent.Small(t, "resnet10_cifar", 3)
	var pooled [][]float32
	for _, set := range []*images.Set{images.FromDataset(d, 0), images.FromItems(nil, images.Of("a.jpg", -1, data)), images.FromItems(nil, old)} {
		if err := m.Stream(t.Context(), set, model.StreamConfig{}, func(r model.Result) error {
			pooled = append(pooled, r.Pooled)
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(pooled[0], pooled[1]) || slices.Equal(pooled[0], pooled[2]) {
		t.Errorf("of the dataset %v, of the file %v, decoded as before %v", pooled[0][:4], pooled[1][:4], pooled[2][:4])
	}
}
