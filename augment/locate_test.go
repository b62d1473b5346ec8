package augment_test

import (
	"math"
	"slices"
	"testing"

	"pupil/augment"
)

// Locate finds a bright pixel where the student's view shows it.
func TestLocate(t *testing.T) {
	const width, height, x, y, size = 80, 60, 48, 24, 64
	img := &augment.Image{Width: width, Height: height, Channels: 1, Pix: make([]uint8, width*height)}
	img.Pix[y*width+x] = 255
	for _, c := range []augment.Config{
		{Size: size, Channels: 1, Resize: 80},
		{Size: size, Channels: 1, Flip: 0.5, Rotate: 40, Shift: 0.05, Crop: augment.Crop{Scale: [2]float64{0.8, 1}, Ratio: [2]float64{0.8, 1.3}}},
		{Size: size, Channels: 1, Flip: 0.5, Warp: augment.MaxWarp, Crop: augment.Crop{Squash: true}},
	} {
		p, err := augment.New(c)
		if err != nil {
			t.Fatal(err)
		}
		for _, policy := range augment.Policies() {
			views, _ := augment.NewViews(p, p, policy)
			for seed := range uint64(20) {
				key, view := augment.Key{Seed: seed}, make([]float32, p.Len())
				views.ApplyStudent(view, img, key)
				at := slices.Index(view, slices.Max(view))
				u, v := views.Locate(img, key, (x+0.5)/width, (y+0.5)/height)
				if math.Hypot(u*size-0.5-float64(at%size), v*size-0.5-float64(at/size)) > 1.2 {
					t.Errorf("%s, seed %d: located at %.1f, %.1f, but shown at %d, %d", policy, seed, u*size, v*size, at%size, at/size)
				}
			}
		}
	}
}
