package augment_test

import (
	"slices"
	"testing"

	"pupil/augment"
)

// ramps is an image whose red rises from left to right, and whose green rises from top to bottom.
func ramps(width, height int) *augment.Image {
	img := &augment.Image{Width: width, Height: height, Channels: 3}
	for y := range height {
		for x := range width {
			img.Pix = append(img.Pix, uint8(255*x/(width-1)), uint8(255*y/(height-1)), 0)
		}
	}
	return img
}

func TestAWarpHidesNothingAndFoldsNothing(t *testing.T) {
	const size = 32
	c := augment.Config{Size: size, Channels: 3, Warp: augment.MaxWarp, Crop: augment.Crop{Squash: true}}
	for _, img := range []*augment.Image{ramps(size, size), ramps(100, 20), ramps(7, 300)} {
		middles := map[float32]bool{}
		for seed := range uint64(50) {
			view := apply(t, c, img, augment.Key{Seed: seed})
			var reds, greens []float32
			for i := range size {
				reds, greens = append(reds, view[3*i]), append(greens, view[3*i*size+1])
			}
			for _, ramp := range [][]float32{reds, greens} {
				if !slices.IsSortedFunc(ramp, func(a, b float32) int { return int(255*a+0.5) - int(255*b+0.5) }) || ramp[0] > 0.04 || ramp[size-1] < 0.96 {
					t.Fatalf("%d x %d pixels, seed %d: a ramp becomes %.2f", img.Width, img.Height, seed, ramp)
				}
			}
			middles[reds[size/2]] = true
		}
		if len(middles) < 20 {
			t.Errorf("%d x %d pixels: the middle shows only %d places", img.Width, img.Height, len(middles))
		}
	}
}
