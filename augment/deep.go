package augment

import (
	"bytes"
	"image"
	"image/color"
	"math"
	"slices"

	"pupil/augment/tiff"
)

// raster is an image with the values that its file stores.
type raster tiff.Raster

// bits is the depth of a file's samples, or 8 if that is all that is read of them.
func (f format) bits(data []byte, c image.Config) int {
	switch {
	case f.name == "TIFF":
		return max(8, tiff.LayoutOf(data).Bits)
	case f.name != "PNG" && f.name != "PNM":
	case c.ColorModel == color.Gray16Model, c.ColorModel == color.RGBA64Model, c.ColorModel == color.NRGBA64Model:
		return 16
	}
	return 8
}

// raster decodes a TIFF, or another file of 16 bits, whose size has been checked.
func (f format) raster(data []byte) (*raster, error) {
	if f.name == "TIFF" {
		r, err := tiff.DecodeRaster(data)
		return (*raster)(r), inWords(err)
	}
	m, err := f.decode(bytes.NewBuffer(data))
	if err != nil {
		return nil, inWords(err)
	}
	pix, stored, kept := []uint8(nil), 4, 4
	switch m := m.(type) {
	case *image.Gray16:
		pix, stored, kept = m.Pix, 1, 1
	case *image.RGBA64: // which the decoders return for opaque images only
		pix, kept = m.Pix, 3
	case *image.NRGBA64:
		pix = m.Pix
	}
	r, err := tiff.NewRaster(m.Bounds().Dx(), m.Bounds().Dy(), kept, math.MaxUint16)
	if err != nil {
		return nil, err
	}
	for i := range r.Values {
		at := 2 * (i/kept*stored + i%kept)
		r.Values[i] = float32(uint16(pix[at])<<8 | uint16(pix[at+1]))
		if i%kept == 3 {
			r.Values[i] /= math.MaxUint16
		}
	}
	return (*raster)(r), nil
}

// colours are the channels without alpha.
func (r *raster) colours() int { return r.Channels - 1 + r.Channels%2 }

// image maps levels to black and white, linearly. Pixels without data are black.
func (r *raster) image(levels [2]float64, under background) *Image {
	round := func(v float32) uint8 {
		if v > 0 { // not NaN
			return uint8(min(v, 255) + 0.5)
		}
		return 0
	}
	low, scale, colours := float32(levels[0]), float32(255/(levels[1]-levels[0])), r.colours()
	m := &Image{r.Width, r.Height, 3, make([]uint8, 3*r.Width*r.Height)}
	for i := range r.Width * r.Height {
		pixel, alpha := r.Values[i*r.Channels:], uint8(255)
		if colours < r.Channels {
			alpha = round(float32(255 * pixel[colours]))
		}
		var rgb [3]uint8
		for c := range colours {
			rgb[c] = round(float32((pixel[c] - low) * scale))
		}
		if colours == 1 {
			rgb[1], rgb[2] = rgb[0], rgb[0]
		}
		under.over(m.Pix[3*i:], rgb[0], rgb[1], rgb[2], alpha)
	}
	return m
}

// Span is the range of an image's values.
type Span struct {
	Low, High float64
	White     float64 // the value that means white, 255 or 65535; 0: none does, as with floats
}

// Deep says whether the values have more than 8 bits, so that Config.Levels applies to them.
func (s Span) Deep() bool { return s.White != math.MaxUint8 }

// Narrow says whether deep values need levels: scaled as they are, they would use at most half of 8 bits.
func (s Span) Narrow() bool { return s.White == 0 || s.Deep() && 2*(s.High-s.Low) <= s.White }

// Faint says whether 8-bit values use at most a quarter of their range.
func (s Span) Faint() bool { return !s.Deep() && 4*(s.High-s.Low) <= s.White }

// spanOf measures values [height, width, channels], of which the first channels are colours. A value counts only as far as its neighbour in the row goes
// too, which leaves out a sensor's hot and dead pixels, unless there is nothing else to see.
func spanOf(values []float32, channels, colours int, white float64) Span {
	all, pairs := Span{math.Inf(1), math.Inf(-1), white}, Span{math.Inf(1), math.Inf(-1), white}
	for i := 0; i < len(values); i += channels {
		for c := range colours {
			v := float64(values[i+c])
			if math.IsNaN(v) {
				continue
			}
			all.Low, all.High = min(all.Low, v), max(all.High, v)
			if i > 0 && !math.IsNaN(float64(values[i-channels+c])) {
				before := float64(values[i-channels+c])
				pairs.Low, pairs.High = min(pairs.Low, max(v, before)), max(pairs.High, min(v, before))
			}
		}
	}
	switch {
	case pairs.Low < pairs.High && white != math.MaxUint8:
		return pairs
	case all.Low <= all.High:
		return all
	}
	return Span{White: white}
}

func (r *raster) span() Span { return spanOf(r.Values, r.Channels, r.colours(), float64(r.White)) }

// Span is the range of the image's values.
func (m *Image) Span() Span {
	if len(m.Pix) == 0 {
		return Span{White: math.MaxUint8}
	}
	return Span{float64(slices.Min(m.Pix)), float64(slices.Max(m.Pix)), math.MaxUint8}
}

// ownLevels are those that show this image best.
func (r *raster) ownLevels() [2]float64 {
	switch s := r.span(); {
	case s.Narrow() && s.Low < s.High:
		return [2]float64{s.Low, s.High}
	case s.White == 0:
		return [2]float64{min(s.Low, 0), max(s.High, 1)}
	}
	return [2]float64{0, float64(r.White)}
}

// deepRaster decodes an image of more than 8 bits. It returns nil for any other, and for a broken one.
func deepRaster(data []byte) (r *raster) {
	f, err := sniff(data)
	if err != nil {
		return nil
	}
	defer func() {
		if recover() != nil { // as in DecodeOver
			r = nil
		}
	}()
	if c, err := f.size(data); err == nil && f.bits(data, c) > 8 && f.checkSize(c.Width, c.Height, len(data), 0) == nil {
		r, _ = f.raster(data)
	}
	return r
}

// DeepSpan returns the range of the values in a file of more than 8 bits, and false for any other file.
func DeepSpan(data []byte) (Span, bool) {
	if r := deepRaster(data); r != nil {
		return r.span(), true
	}
	return Span{}, false
}

// Unread returns how many pages and channels of a file are not read.
func Unread(data []byte) (pages, channels int) {
	if f, err := sniff(data); err != nil || f.name != "TIFF" {
		return 0, 0
	}
	l := tiff.LayoutOf(data)
	if l.Alpha {
		if r := deepRaster(data); r != nil && r.colours() == r.Channels {
			l.Unread++
		}
	}
	return max(0, l.Pages-1), l.Unread
}

// shrunk returns the raster smaller by a factor, with the bilinear filter of the views. Values that are not numbers do not count.
func (r *raster) shrunk(factor int) *tiff.Raster {
	small := &tiff.Raster{Width: (r.Width + factor - 1) / factor, Height: (r.Height + factor - 1) / factor, Channels: r.Channels, White: r.White}
	small.Values = make([]float32, small.Width*small.Height*r.Channels)
	var columns, rows taps
	columns.compute(r.Width, small.Width, course{})
	rows.compute(r.Height, small.Height, course{})
	for i := range small.Values {
		across, left := columns.of(i / r.Channels % small.Width)
		down, top := rows.of(i / r.Channels / small.Width)
		var sum, weight float64
		for y, a := range down {
			row := r.Values[((top+y)*r.Width+left)*r.Channels+i%r.Channels:]
			for x, b := range across {
				if v, w := float64(row[x*r.Channels]), float64(a*b); w > 0 && !math.IsNaN(v) {
					sum, weight = sum+float64(w*v), weight+w
				}
			}
		}
		small.Values[i] = float32(sum / weight)
	}
	return small
}
