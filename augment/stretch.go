package augment

import (
	"fmt"
	"image"
)

// Stretch resizes the whole of img to a width and a height, and writes a window of that to dst [rows, columns, Channels], normalised. The filter is
// that of Apply, and no random operation applies. Only what the window needs is computed. It panics if dst has another length.
func (p *Pipeline) Stretch(dst []float32, img *Image, width, height int, window image.Rectangle) {
	img.check()
	if want := window.Dx() * window.Dy() * p.config.Channels; len(dst) != want {
		panic(fmt.Sprintf("augment: the window has %d values, dst %d", want, len(dst)))
	}
	s := p.scratch.Get().(*scratch)
	defer p.scratch.Put(s)
	resizeWindow(dst, img.Convert(p.config.Channels), width, height, rectangle{window.Min.X, window.Min.Y, window.Dx(), window.Dy()}, p.finish, s)
}

// Resized returns a copy of the image at another size, with the antialiased bilinear filter of the views.
func (m *Image) Resized(width, height int) *Image { return m.resized(width, height, false) }

func (m *Image) resized(width, height int, cubic bool) *Image {
	const band = 64 // rows at a time, which bounds the memory
	m.check()
	out := &Image{width, height, m.Channels, make([]uint8, 0, width*height*m.Channels)}
	s := scratch{columns: taps{cubic: cubic}, rows: taps{cubic: cubic}}
	var values []float32
	for y := 0; y < height; y += band {
		rows := min(band, height-y)
		values = grow(values, rows*width*m.Channels)
		resizeWindow(values, m, width, height, rectangle{0, y, width, rows}, finish{factor: 1}, &s)
		for _, v := range values {
			out.Pix = append(out.Pix, uint8(float32(255*min(max(v, 0), 1))+0.5))
		}
	}
	return out
}
