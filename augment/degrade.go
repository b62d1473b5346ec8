package augment

import (
	"cmp"
	"fmt"
)

// Degrade imitates poor photographs. Each field is the probability of one change, and the changes are drawn independently.
type Degrade struct {
	Tiny float64 // the view keeps the detail of a sixth to a half of its side
	Grey float64 // it loses its colours
	Dark float64 // it has 15 to 50% of its brightness
	Mask float64 // a patch of one colour covers the place of an aligned face's nose and mouth

	Backdrop float64 // a random pattern replaces what lies around an aligned face
}

func (d Degrade) fault() error {
	if isProbability(d.Tiny) && isProbability(d.Grey) && isProbability(d.Dark) && isProbability(d.Mask) && isProbability(d.Backdrop) {
		return nil
	}
	return fmt.Errorf("degrade is %+v; each value must be a probability, 0..1", d)
}

// damage holds the choices of Degrade that no other operation can express. Lengths are shares of the view's side.
type damage struct {
	detail   float64 // 0: the view keeps all its detail
	mask     mask
	backdrop backdrop
}

type mask struct {
	height float64 // 0: there is no mask
	colour [3]float32
}

// draw adds the changes to a view's other choices.
func (d Degrade) draw(to *draws, key Key) {
	s := key.stream(opDegrade)
	if s.Float64() < d.Tiny {
		to.damage.detail = 1 / s.Uniform(2, 6)
	}
	if s.Float64() < d.Grey {
		to.colours.saturation = -1
	}
	if s.Float64() < d.Dark {
		to.factor = float32(s.Uniform(0.15, 0.5))
	}
	if s.Float64() < d.Mask {
		m, light := &to.damage.mask, s.Uniform(0, 0.75)
		m.height = s.Uniform(0.33, 0.45)
		for c := range m.colour {
			m.colour[c] = float32(light + s.Uniform(0, 0.25))
		}
	}
	if s.Float64() < d.Backdrop {
		to.damage.backdrop = drawBackdrop(s.Uniform)
	}
}

// after returns d with the changes of e that it lacks.
func (d damage) after(e damage) damage {
	return damage{cmp.Or(d.detail, e.detail), cmp.Or(d.mask, e.mask), cmp.Or(d.backdrop, e.backdrop)}
}

// coarsen returns a part of an image as a small square.
func coarsen(img *Image, part rectangle, side int, s *scratch) *Image {
	s.still = grow(s.still, side*side*img.Channels)
	resize(s.still, side, img, part, course{}, course{}, finish{factor: 1}, s)
	small := &Image{Width: side, Height: side, Channels: img.Channels, Pix: make([]uint8, len(s.still))}
	for i, v := range s.still {
		small.Pix[i] = uint8(roundToInt(255 * float64(min(max(v, 0), 1))))
	}
	return small
}

// cover draws the mask on a view v [size, size, channels], which has been finished with last.
func (m mask) cover(v []float32, size, channels int, last finish) {
	last.apply(m.colour[:channels])
	margin, height := size/6, roundToInt(m.height*float64(size))
	occlude(v, size, channels, rectangle{margin, size - height, size - 2*margin, height}, m.colour)
}
