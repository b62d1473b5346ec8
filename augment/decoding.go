package augment

import (
	"fmt"
	"image"

	fast "pupil/augment/jpeg"
)

// Decoding is a way from a file to pixels. A packed dataset keeps the one that it was packed with, so that a job on it gives the same
// student in every version. The zero value is that of Decode.
type Decoding int

const (
	// Interpolated decodes every lossy file as the field's libraries do, libjpeg and libwebp: chroma of half the size is interpolated.
	Interpolated Decoding = iota
	// Repeated does so with grey and YCbCr JPEG of a single scan alone, and repeats the chroma of others and of WebP.
	Repeated
)

// Decode is DecodeWithin in this way. shared says that the pixels are those of Repeated.
func (by Decoding) Decode(data []byte, channels int, background [3]uint8, most int) (img *Image, shared bool, err error) {
	return by.decode(data, channels, toneMap{under: background}, most)
}

func (by Decoding) decode(data []byte, channels int, t toneMap, most int) (img *Image, shared bool, err error) {
	if channels != 1 && channels != 3 {
		return nil, false, fmt.Errorf("decode image: %d channels were asked for; it must be 1 or 3", channels)
	}
	f, err := sniff(data)
	if err != nil {
		return nil, false, fmt.Errorf("decode image: %w", err)
	}
	defer func() {
		// The decoders are other people's and the files are anybody's: a decoder's panic is a broken image, not the
		// end of a night of training.
		if r := recover(); r != nil {
			img, shared, err = nil, false, fmt.Errorf("decode %s image: the decoder panicked: %v", f.name, r)
		}
	}()
	if f.name == "WebP" {
		data = stillWebP(data)
	}
	img, shared, err = f.read(data, channels, t, most, by)
	if f.name == "JPEG" && err != nil {
		if mended := repairJPEG(data); mended != nil {
			if m, same, other := f.read(mended, channels, t, most, by); other == nil {
				return m, same, nil
			}
		}
	}
	if err != nil {
		return nil, false, fmt.Errorf("decode %s image: %w", f.name, err)
	}
	return img, shared, nil
}

// reader returns a function that writes row y of m to dst [m's width, 3], and whether it writes what that of Repeated does.
func (by Decoding) reader(m image.Image, webp bool, under background) (read func(dst []uint8, y int), shared bool) {
	if webp {
		if ycc, alpha := lossyWebP(m); ycc != nil && by == Repeated {
			return under.studioReader(ycc, alpha), true
		} else if ycc != nil {
			return under.webpReader(ycc, alpha), false
		}
	}
	if ycc, ok := m.(*image.YCbCr); ok && by != Repeated {
		if read := fast.Rows(ycc); read != nil {
			return read, false
		}
	}
	return under.reader(m), true
}
