package augment

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/gif"
	"image/jpeg"
	"image/png"
	"io"

	"golang.org/x/image/webp"

	"pupil/augment/bmp"
	"pupil/augment/filetype"
	fast "pupil/augment/jpeg"
	"pupil/augment/netpbm"
	fastpng "pupil/augment/png"
	"pupil/augment/tiff"
)

// MaxPixels is the largest image that Decode returns, and that it takes but for JPEG, as width times height.
const MaxPixels = 1 << 26

// MaxPhoto is the largest JPEG that Decode takes: more than phones make. One beyond MaxPixels is made smaller while it is decoded, by
// 2, 4 or 8, until it has no more than reducedPixels, so that it needs little memory.
const (
	MaxPhoto      = 1 << 28
	reducedPixels = 1 << 24
)

// An image of more than freePixels must have at least one byte of file for each pixelsPerByte: no photograph comes near
// that, and a forged header of a few bytes cannot claim half a gigabyte.
const (
	freePixels    = 1 << 20
	pixelsPerByte = 1 << 14
)

// ErrTooLarge is the reason for which Decode refuses an image that has too many pixels.
var ErrTooLarge = errors.New("the image is too large")

// ErrFormat is the reason for which Decode refuses an image of a format that is known, but not read, such as HEIC.
var ErrFormat = errors.New("unknown format")

// format is one kind of file. It is found by its first bytes here, not in package image's registry, which every import
// of a program can add to.
type format struct {
	name   string
	magic  []string // alternatives; '?' is any byte
	config func(io.Reader) (image.Config, error)
	decode func(io.Reader) (image.Image, error)
}

var formats = []format{
	{"PNG", []string{"\x89PNG\r\n\x1a\n"}, png.DecodeConfig, png.Decode},
	{"JPEG", []string{"\xff\xd8"}, jpeg.DecodeConfig, jpeg.Decode},
	{"GIF", []string{"GIF87a", "GIF89a"}, gif.DecodeConfig, gif.Decode},
	{"BMP", []string{"BM"}, bmp.DecodeConfig, bmp.Decode},
	{"TIFF", []string{"II*\x00", "MM\x00*"}, tiff.DecodeConfig, tiff.Decode},
	{"WebP", []string{"RIFF????WEBPVP8"}, webp.DecodeConfig, webp.Decode},
	{"PNM", []string{"P2", "P3", "P5", "P6"}, netpbm.DecodeConfig, netpbm.Decode},
}

// shortcuts give the pixels of a format's usual files sooner than its decoder does, in grey, RGB or RGBA. They return nil for its other files.
var shortcuts = map[string]func(data []byte) (pix []byte, channels int){"PNG": fastpng.Pixels, "BMP": bmp.Pixels, "PNM": netpbm.Pixels}

// Decode returns an encoded image with 1 (grey) or 3 (RGB) channels. It reads PNG, JPEG, BMP, TIFF, WebP, PGM, PPM and the first
// frame of a GIF, of any depth and colour model that Go's decoders read; 16 bits become 8, transparent pixels are
// blended over mid-grey (128), RGB becomes grey by its luma. The EXIF orientation of a JPEG, PNG, WebP or TIFF is
// applied: the image stands upright.
//
// The size is checked before pixels are decoded: more than MaxPixels, or far more pixels than a file of that length can
// mean, are refused with ErrTooLarge. data is not kept. Decode is safe for concurrent use; it never panics.
func Decode(data []byte, channels int) (*Image, error) { return DecodeOver(data, channels, midGrey) }

// DecodeOver is Decode with a colour of one's own, RGB, under transparent pixels and around a GIF's first frame: that
// of Pipeline.Background, so that what is not there looks like nothing to a network.
func DecodeOver(data []byte, channels int, background [3]uint8) (*Image, error) {
	return DecodeWithin(data, channels, background, 0)
}

// DecodeWithin is DecodeOver with a limit of one's own where an image has more than MaxPixels: of up to most pixels every kind is read, and a
// JPEG that can be is made smaller as always. An image takes up to 8 bytes of memory for each pixel.
func DecodeWithin(data []byte, channels int, background [3]uint8, most int) (*Image, error) {
	m, _, err := Interpolated.Decode(data, channels, background, most)
	return m, err
}

func (f format) read(data []byte, channels int, t toneMap, most int, by Decoding) (m *Image, shared bool, err error) {
	c, err := f.size(data)
	if err != nil {
		return nil, false, inWords(err)
	}
	if err := f.checkSize(c.Width, c.Height, len(data), most); err != nil {
		return nil, false, err
	}
	turn := f.orientation(data)
	if f.name == "JPEG" && c.Width > MaxPixels/c.Height {
		m, err := reduced(data, c.Width, c.Height)
		if err == nil {
			return m.Convert(channels).upright(turn), true, nil
		}
		if c.Width > most/c.Height {
			return nil, false, err
		}
	}
	if f.name == "JPEG" {
		if m, ok := fast.Decode(data); ok {
			return (*Image)(m).Convert(channels).upright(turn), true, nil
		}
		if err := checkScans(data); err != nil {
			return nil, false, err
		}
		if by == Interpolated {
			if m, ok := fast.DecodeScans(data); ok {
				return (*Image)(m).Convert(channels).upright(turn), false, nil
			}
		}
	}
	if t.wantsRaster(f, data, c) {
		r, err := f.raster(data)
		if err != nil {
			return nil, false, err
		}
		return t.image(r).Convert(channels).upright(turn), true, nil
	}
	if m := f.quickly(data, c, channels, t.under); m != nil {
		return m.upright(turn), true, nil
	}
	decoded, err := f.decode(bytes.NewBuffer(data))
	if err != nil {
		return nil, false, inWords(err)
	}
	read, shared := by.reader(decoded, f.name == "WebP", t.under)
	if grey, ok := decoded.(*image.Gray); ok && f.name == "TIFF" && by != Repeated && tiff.Negative(data) {
		for i := range grey.Pix {
			grey.Pix[i] = ^grey.Pix[i]
		}
		shared = false
	}
	return t.under.convert(decoded, c.Width, c.Height, channels, read).upright(turn), shared, nil
}

// quickly returns the image if the format's shortcut reads it, and otherwise nil.
func (f format) quickly(data []byte, c image.Config, channels int, under background) *Image {
	if shortcuts[f.name] == nil {
		return nil
	}
	switch pix, stored := shortcuts[f.name](data); stored {
	case 0:
		return nil
	case 4:
		m := &image.NRGBA{Pix: pix, Stride: 4 * c.Width, Rect: image.Rect(0, 0, c.Width, c.Height)}
		return under.convert(m, c.Width, c.Height, channels, under.reader(m))
	default:
		return (&Image{c.Width, c.Height, stored, pix}).Convert(channels)
	}
}

// size returns an image's, also that of a JPEG which only package augment/jpeg reads.
func (f format) size(data []byte) (image.Config, error) {
	c, err := f.config(bytes.NewBuffer(data))
	if _, ok := errors.AsType[jpeg.UnsupportedError](err); ok {
		if width, height, ok := fast.Size(data); ok {
			return image.Config{Width: width, Height: height}, nil
		}
	}
	return c, err
}

// checkScans refuses a JPEG of so many scans that nobody meant an image.
func checkScans(data []byte) error {
	if n, _, _ := outline(data); n > fast.MaxScans {
		return fmt.Errorf("it has %d scans, far more than the usual ten or so; save it again", n)
	}
	return nil
}

// Describe returns the format's name and the size of an image as it is stored, without decoding its pixels. The checks of
// Decode's are made; pixels can be broken all the same.
func Describe(data []byte) (name string, width, height int, err error) {
	f, err := sniff(data)
	if err != nil {
		return "", 0, 0, fmt.Errorf("describe image: %w", err)
	}
	defer func() {
		if r := recover(); r != nil { // as in DecodeOver
			err = fmt.Errorf("describe %s image: the decoder panicked: %v", f.name, r)
		}
	}()
	c, err := f.size(data)
	if err == nil {
		err = f.checkSize(c.Width, c.Height, len(data), 0)
	}
	if err != nil {
		return "", 0, 0, fmt.Errorf("describe %s image: %w", f.name, inWords(err))
	}
	return f.name, c.Width, c.Height, nil
}

// inWords says what the decoders mean by an unexpected end, and what to do about a rare kind of JPEG.
func inWords(err error) error {
	if _, ok := errors.AsType[jpeg.UnsupportedError](err); ok {
		return fmt.Errorf("%w; save it again, as RGB and without special options", err)
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("the file is truncated: %w", io.ErrUnexpectedEOF)
	}
	return err
}

// reduced decodes a JPEG of more than MaxPixels.
func reduced(data []byte, width, height int) (*Image, error) {
	factor := 2
	for width*height/(factor*factor) > reducedPixels {
		factor *= 2
	}
	m, ok := fast.DecodeReduced(data, factor)
	if !ok {
		return nil, fmt.Errorf("%w: %d x %d pixels; a JPEG of more than %d million must be baseline and complete: save it again, or make it smaller", ErrTooLarge, width, height, MaxPixels/1_000_000)
	}
	return (*Image)(m), nil
}

// checkSize refuses an image of more than so many pixels as its format may have, or as the caller allows when that is more.
func (f format) checkSize(width, height, length, allowed int) error {
	if width < 1 || height < 1 {
		return fmt.Errorf("it has no pixels (%d x %d)", width, height)
	}
	most := MaxPixels
	if f.name == "JPEG" {
		most = MaxPhoto
	}
	most = max(most, allowed)
	if width > most/height {
		return fmt.Errorf("%w: %d x %d pixels; the limit is %d million: make it smaller", ErrTooLarge, width, height, most/1_000_000)
	}
	if pixels := width * height; pixels > freePixels && pixels/pixelsPerByte > length {
		return fmt.Errorf("%w: its header claims %d x %d pixels, which a file of %d bytes cannot hold",
			ErrTooLarge, width, height, length)
	}
	return nil
}

func sniff(data []byte) (format, error) {
	for _, f := range formats {
		for _, m := range f.magic {
			if matches(data, m) {
				return f, nil
			}
		}
	}
	if len(data) == 0 {
		return format{}, errors.New("the file is empty")
	}
	err := errors.New("unknown format: it does not look like an image; the supported formats are PNG, JPEG, GIF, BMP, TIFF, WebP, PGM and PPM")
	if what := filetype.Foreign(data); what != "" {
		err = fmt.Errorf("%w: %s", ErrFormat, what)
	}
	return format{}, err
}

func matches(data []byte, magic string) bool {
	if len(data) < len(magic) {
		return false
	}
	for i := range len(magic) {
		if magic[i] != '?' && magic[i] != data[i] {
			return false
		}
	}
	return true
}
