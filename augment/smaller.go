package augment

import (
	"bytes"
	"image"
	"image/jpeg"
	"image/png"

	"golang.org/x/image/draw"

	"pupil/augment/tiff"
)

// Smaller returns an encoded image as a JPEG whose shorter side has so many pixels, so that it is decoded in a fraction of the time. One that is not
// at least half as large again stays as it is, as does one with transparent parts or that cannot be decoded: those are data themselves. Values
// that a JPEG would lose are kept: a Narrow image becomes a TIFF of its depth, smaller by a whole factor, and one that is Faint or has a
// fine pattern of colours a PNG.
func Smaller(data []byte, side int) []byte {
	const (
		worth   = 1.5
		quality = 92 // what it takes away is finer than what networks see
	)
	name, width, height, err := Describe(data)
	if err != nil || float64(min(width, height)) < worth*float64(side) {
		return data
	}
	if r := deepRaster(data); r != nil && r.span().Narrow() {
		f, _ := sniff(data)
		if factor := min(width, height) / side; factor > 1 && r.colours() == r.Channels {
			return r.shrunk(factor).Encode(f.orientation(data))
		}
		return data
	}
	if name != "JPEG" && !opaque(data) {
		return data
	}
	m := Draft(data, 3, side)
	if m == nil {
		if m, err = DecodeAtLeast(data, 3, min(width, height)); err != nil {
			return data
		}
	}
	if m.grey() {
		m = m.Convert(1)
	}
	// The views filter the image again, so a bilinear filter here would leave them softer than those of the file.
	short := min(m.Width, m.Height)
	small := m.resized((m.Width*side+short/2)/short, (m.Height*side+short/2)/short, true)
	smaller := small.Drawn(small.Width, small.Height)
	var b bytes.Buffer
	err = jpeg.Encode(&b, smaller, &jpeg.Options{Quality: quality})
	if name != "JPEG" && m.Span().Faint() || err == nil && small.loses(b.Bytes()) {
		b.Reset()
		err = png.Encode(&b, smaller)
	}
	if err != nil {
		return data
	}
	return b.Bytes()
}

// loses reports whether a JPEG of the image differs from it by more than those of photographs do. Its colours have only half the pixels each way.
func (m *Image) loses(encoded []byte) bool {
	const most = 8 // levels, as a root mean square
	lossy, err := Decode(encoded, m.Channels)
	if err != nil {
		return true
	}
	sum := 0
	for i, v := range m.Pix {
		d := int(v) - int(lossy.Pix[i])
		sum += d * d
	}
	return sum > most*most*len(m.Pix)
}

// opaque says whether no part of an image is transparent.
func opaque(data []byte) (whole bool) {
	f, err := sniff(data)
	if err != nil || f.name == "TIFF" && tiff.LayoutOf(data).GreyAlpha {
		return false
	}
	defer func() {
		if recover() != nil { // as in DecodeOver
			whole = false
		}
	}()
	m, err := f.decode(bytes.NewReader(data))
	if err != nil {
		return false
	}
	o, known := m.(interface{ Opaque() bool })
	return known && o.Opaque()
}

// Drawn is the image for the standard library, in another size if that is wanted.
func (m *Image) Drawn(width, height int) image.Image {
	r := image.Rect(0, 0, m.Width, m.Height)
	var src image.Image = &image.Gray{Pix: m.Pix, Stride: m.Width, Rect: r}
	if m.Channels == 3 {
		colour := image.NewRGBA(r)
		for i := range m.Width * m.Height {
			copy(colour.Pix[4*i:], m.Pix[3*i:3*i+3])
			colour.Pix[4*i+3] = 0xff
		}
		src = colour
	}
	if width == m.Width && height == m.Height {
		return src
	}
	r = image.Rect(0, 0, max(1, width), max(1, height))
	var dst draw.Image = image.NewGray(r)
	if m.Channels == 3 {
		dst = image.NewRGBA(r)
	}
	draw.BiLinear.Scale(dst, r, src, src.Bounds(), draw.Src, nil) // which takes all pixels into account when it makes smaller
	return dst
}

// grey says whether an RGB image has no colours.
func (m *Image) grey() bool {
	for i := 0; i < len(m.Pix); i += 3 {
		if m.Pix[i] != m.Pix[i+1] || m.Pix[i] != m.Pix[i+2] {
			return false
		}
	}
	return true
}
