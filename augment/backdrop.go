package augment

import (
	"math"

	"pupil/internal/base/random/elementary"
)

// backdrop replaces what lies around an aligned face by a turned and enlarged part of the same view. Tight crops of faces have neither hair nor a
// background, so a student would otherwise never see anything there. Lengths are shares of the view's side.
type backdrop struct {
	centre, width, height float64 // the x and the half axes of the oval that stays; a width of 0 means no backdrop
	x, y, angle, side     float64 // the square that is copied, which the view's edges reflect
	light                 float32
}

func drawBackdrop(uniform func(low, high float64) float64) backdrop {
	return backdrop{
		centre: uniform(0.44, 0.56), width: uniform(0.36, 0.48), height: uniform(0.38, 0.58),
		x: uniform(0, 1), y: uniform(0, 1), angle: uniform(0, 2*math.Pi), side: uniform(0.3, 1.2),
		light: float32(uniform(0.05, 1)),
	}
}

// paint draws the backdrop on a view v [size, size, channels], which has been normalised with last.
func (b backdrop) paint(v []float32, size, channels int, last finish, s *scratch) {
	const (
		nose      = 0.6 // the y of the oval's centre
		sharpness = 8   // of the oval's edge
	)
	s.turned = append(s.turned[:0], v...)
	var black, pixel [3]float32
	last.apply(black[:channels])
	sin, cos := elementary.SinCos(b.angle)
	sin, cos = b.side*sin, b.side*cos
	reflected := func(at float64) int64 { return fixed(float64(size-1) * math.Abs(at-float64(2*math.RoundToEven(at/2)))) }
	for i := range size * size {
		x, y := float64(i%size)/float64(size), float64(i/size)/float64(size)
		dx, dy := (x-b.centre)/b.width, (y-nose)/b.height
		share := float32(min(1, sharpness*(float64(dx*dx)+float64(dy*dy)-1)))
		if share <= 0 {
			continue
		}
		border(pixel[:channels], s.turned, size, reflected(b.x+float64(cos*x)-float64(sin*y)), reflected(b.y+float64(sin*x)+float64(cos*y)))
		for c, old := range v[i*channels:][:channels] {
			lit := black[c] + float32(b.light*(pixel[c]-black[c]))
			v[i*channels+c] = old + float32(share*(lit-old))
		}
	}
}
