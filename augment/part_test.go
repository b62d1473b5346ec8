package augment_test

import (
	"math"
	"testing"

	"pupil/augment"
)

// In an image whose red is x and whose green is y, a view's pixels say where they come from.
func TestPartIsWhatTheViewShows(t *testing.T) {
	const size = 32
	for _, c := range []augment.Config{{}, {Resize: 40}, {Resize: 41, Cut: augment.CutFloor}, {Resize: size, Cut: augment.CutSquash}, {Resize: 48, Cut: augment.CutSquash}} {
		c.Size, c.Channels = size, 3
		p, err := augment.New(c)
		if err != nil {
			t.Fatal(err)
		}
		for _, shape := range [][2]int{{250, 100}, {90, 200}, {64, 64}} {
			img := &augment.Image{Width: shape[0], Height: shape[1], Channels: 3}
			for i := range img.Width * img.Height {
				img.Pix = append(img.Pix, uint8(255*(2*(i%img.Width)+1)/(2*img.Width)), uint8(255*(2*(i/img.Width)+1)/(2*img.Height)), 0)
			}
			view := make([]float32, p.Len())
			p.Apply(view, img, augment.Key{})
			part := p.Part(img, augment.Key{})
			for _, at := range []int{2, size - 3} {
				for axis := range 2 {
					got, want := view[3*(at*size+at)+axis], part[axis]+(part[axis+2]-part[axis])*(float64(at)+0.5)/size
					if math.Abs(float64(got)-want) > 0.005 {
						t.Errorf("resize %d, cut %q, %v: pixel %d is from %.3f of axis %d, and by %v from %.3f", c.Resize, c.Cut, shape, at, got, axis, part, want)
					}
				}
			}
		}
	}
}
