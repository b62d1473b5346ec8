// Package testscene gives tests images that behave like photographs of a scene: they can be cropped, resized and taken from a moving camera.
package testscene

import (
	"cmp"
	"image"
	"math"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/tools/testfile"
)

// View is a square part of an endless grey scene, whose patches are about a tenth of a unit across.
type View struct {
	Scene    int
	X, Y     float64 // of the top left corner
	Zoom     float64 // 0: 1, which shows a unit
	Side     int     // in pixels; 0: 64
	Mirrored bool
	Blurred  bool
}

// PNG draws the view.
func (v View) PNG(t testing.TB) []byte {
	t.Helper()
	v.Side = cmp.Or(v.Side, 64)
	v.Zoom = cmp.Or(v.Zoom, 1)
	r := random.New(random.PurposeTest, uint64(v.Scene))
	var waves [6][3]float64
	for i := range waves {
		waves[i] = [3]float64{r.Uniform(-14, 14), r.Uniform(-14, 14), r.Uniform(0, 6)}
	}
	m := image.NewGray(image.Rect(0, 0, v.Side, v.Side))
	for i := range m.Pix {
		x, y, sum := (float64(i%v.Side)+0.5)/float64(v.Side), (float64(i/v.Side)+0.5)/float64(v.Side), 0.0
		if v.Mirrored {
			x = 1 - x
		}
		for _, w := range waves {
			sum += math.Sin(w[0]*(v.X+x/v.Zoom) + w[1]*(v.Y+y/v.Zoom) + w[2])
		}
		if !v.Blurred {
			sum += math.Copysign(1, sum) // an edge
		}
		m.Pix[i] = uint8(128 + 17*sum)
	}
	return testfile.PNG(t, m)
}
