package augment_test

import (
	"image"
	"math"
	"slices"
	"testing"

	"pupil/augment"
)

func TestStretch(t *testing.T) {
	p, err := augment.New(augment.Config{Size: 80, Channels: 3, Resize: 80, Cut: augment.CutSquash})
	if err != nil {
		t.Fatal(err)
	}
	img, whole, window := noise(200, 31, 3, 1), make([]float32, p.Len()), make([]float32, 20*9*3)
	p.Apply(whole, img, augment.Key{})
	p.Stretch(window, img, 80, 80, image.Rect(50, 70, 70, 79))
	for y := range 9 {
		if !slices.Equal(window[y*60:][:60], whole[((70+y)*80+50)*3:][:60]) {
			t.Errorf("row %d of the window is not that of the whole view", y)
		}
	}
	for i, v := range img.Resized(80, 80).Pix {
		if math.Abs(float64(v)-255*float64(whole[i])) > 0.501 {
			t.Fatalf("value %d is %d, and %v in the view", i, v, 255*whole[i])
		}
	}
}
