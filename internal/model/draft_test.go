package model_test

import (
	"bytes"
	"image"
	"image/jpeg"
	"math"
	"testing"

	"pupil/augment"
	"pupil/internal/data/images"
	"pupil/internal/model"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
)

// cloth is a JPEG whose threads are a little wider apart than its blocks, so that the blocks' means show a moiré.
func cloth(t *testing.T, side int) []byte {
	m := image.NewGray(image.Rect(0, 0, side, side))
	for i := range m.Pix {
		m.Pix[i] = uint8(128 + 50*math.Sin(0.67*float64(i%side)) + 50*math.Sin(0.67*float64(i/side)))
	}
	var file bytes.Buffer
	if err := jpeg.Encode(&file, m, &jpeg.Options{Quality: 90}); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// For every task, a student that reads drafts gives a large JPEG nearly the outputs of its lossless copy.
func TestDraftsShowNoMoire(t *testing.T) {
	models := map[string]*model.Model{"classes": teststudent.Small(t, "resnet10_cifar", 3)}
	for _, task := range []string{"masks", "boxes"} {
		var err error
		if models[task], err = model.NewModel(testdense.Network(t, task)); err != nil {
			t.Fatal(err)
		}
	}
	for task, m := range models {
		m.Config.Draft = true
		outputs := func(data []byte) (values []float32) {
			err := m.Stream(t.Context(), images.FromItems(nil, images.Of("cloth", -1, data)), model.StreamConfig{Dense: m.Dense()}, func(r model.Result) error {
				if values = r.Pooled; r.Dense != nil {
					values = r.Dense.Values
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
			return values
		}
		side := max(m.Config.Size, m.Config.Resize)
		for _, times := range []int{8, 12} { // which give drafts of half the size and of a quarter
			data := cloth(t, times*side)
			lossless := func(side int) []float32 {
				img, err := augment.DecodeAtLeast(data, 3, side)
				if err != nil {
					t.Fatal(err)
				}
				return outputs(testfile.PNG(t, img.Drawn(img.Width, img.Height)))
			}
			whole, ofMeans, ofDraft, moire, off := lossless(times*side), lossless(side), outputs(data), 0.0, 0.0
			for i, v := range whole {
				moire, off = moire+math.Abs(float64(ofMeans[i]-v)), off+math.Abs(float64(ofDraft[i]-v))
			}
			if off == 0 || off > moire/3 {
				t.Errorf("%s at %d times the input: the draft is %g off, and the means of the blocks %g", task, times, off, moire)
			}
		}
	}
}
