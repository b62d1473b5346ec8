package tiff

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"io"
	"math"

	xtiff "golang.org/x/image/tiff"

	"pupil/internal/bounded"
)

// DecodeConfig returns the size of an image.
func DecodeConfig(r io.Reader) (image.Config, error) {
	data, err := bounded.Rest(r)
	if err != nil {
		return image.Config{}, err
	}
	c, err := xtiff.DecodeConfig(bytes.NewReader(data))
	if err == nil {
		return c, nil
	}
	if d, ours := open(data); ours == nil && d.check() == nil {
		return image.Config{Width: d.width, Height: d.height}, nil
	}
	return c, rare(err)
}

// Size returns the size of an image from its header alone, wherever that lies; 0 x 0 when it cannot be told so.
func Size(r io.ReaderAt) (width, height int) {
	c, err := xtiff.DecodeConfig(io.NewSectionReader(r, 0, math.MaxInt64))
	if err != nil {
		return 0, 0
	}
	return c.Width, c.Height
}

// Decode reads the first image of a file, whose size the caller has checked.
func Decode(r io.Reader) (image.Image, error) {
	data, err := bounded.Rest(r)
	if err != nil {
		return nil, err
	}
	d, err := open(data)
	if err == nil && (d.planar || d.compression == jpegs || d.photometric == cmyk) {
		return d.decode()
	}
	m, other := xtiff.Decode(bytes.NewReader(data))
	if other != nil && err == nil && d.compression == group3 && d.bits == 1 && d.samples == 1 && !d.tiled {
		if d.twoWays {
			return nil, errLines
		}
		return d.lines()
	}
	if other != nil && err == nil && d.check() == nil {
		if m, err := d.decode(); err == nil {
			return m, nil
		}
	}
	return m, rare(other)
}

// rare says what to do about a file that the library does not read.
func rare(err error) error {
	if errors.As(err, new(xtiff.UnsupportedError)) {
		return fmt.Errorf("%w; save it as PNG", err)
	}
	return err
}

// decode reads all strips or tiles into samples, and makes an image of these.
func (d *decoder) decode() (image.Image, error) {
	if err := d.check(); err != nil {
		return nil, err
	}
	across, down := (d.width+d.blockWidth-1)/d.blockWidth, (d.height+d.blockHeight-1)/d.blockHeight
	planes, channels := 1, d.samples
	if d.planar {
		planes, channels = min(d.samples, d.kept), 1
	}
	if n := across * down * planes; len(d.offsets) < n || len(d.counts) < n {
		return nil, fmt.Errorf("tiff: it has %d strips or tiles, and needs %d", min(len(d.offsets), len(d.counts)), n)
	}
	d.pix = make([]uint8, d.width*d.height*d.kept)
	for plane := range planes {
		for y := range down {
			for x := range across {
				i := (plane*down+y)*across + x
				if err := d.block(i, x*d.blockWidth, y*d.blockHeight, plane, channels); err != nil {
					return nil, fmt.Errorf("tiff: strip or tile %d: %w", i, err)
				}
			}
		}
	}
	return d.image()
}

// block reads one strip or tile. Its upper left pixel is (left, top).
func (d *decoder) block(i, left, top, plane, channels int) error {
	offset, size := uint64(d.offsets[i]), uint64(d.counts[i])
	if offset+size > uint64(len(d.data)) {
		return io.ErrUnexpectedEOF
	}
	height := d.blockHeight
	if !d.tiled {
		height = min(height, d.height-top)
	}
	raw := d.data[offset : offset+size]
	if d.compression == jpegs {
		pix, width, rows, err := d.jpeg(raw, channels)
		if err != nil {
			return err
		}
		d.place(pix, width, min(rows, height), left, top, plane, channels, 1)
		return nil
	}
	depth := d.bits / 8
	raw, err := d.unpack(raw, d.blockWidth*height*channels*depth)
	if err != nil {
		return err
	}
	if len(raw) < d.blockWidth*height*channels*depth {
		return io.ErrUnexpectedEOF
	}
	if d.predictor == 2 {
		d.integrate(raw, d.blockWidth, channels, depth)
	}
	d.place(raw, d.blockWidth, height, left, top, plane, channels, depth)
	return nil
}

// integrate undoes differences between neighbours in a row.
func (d *decoder) integrate(raw []byte, width, channels, depth int) {
	for row := raw; len(row) >= width*channels*depth; row = row[width*channels*depth:] {
		for i := channels; i < width*channels; i++ {
			if depth == 1 {
				row[i] += row[i-channels]
				continue
			}
			d.order.PutUint16(row[2*i:], d.order.Uint16(row[2*i:])+d.order.Uint16(row[2*(i-channels):]))
		}
	}
}

// place copies what is seen of a block into the image's samples, as 8 bits.
func (d *decoder) place(raw []byte, width, height, left, top, plane, channels, depth int) {
	for y := range min(height, d.height-top) {
		for x := range min(width, d.width-left) {
			dst := d.pix[((top+y)*d.width+left+x)*d.kept:]
			for c := range min(channels, d.kept) {
				at := ((y*width+x)*channels + c) * depth
				v := raw[at]
				if depth == 2 {
					v = uint8((uint32(d.order.Uint16(raw[at:]))*255 + 0x7fff) / 0xffff)
				}
				dst[plane+c] = v
			}
		}
	}
}

// image gives the samples their colours.
func (d *decoder) image() (image.Image, error) {
	bounds := image.Rect(0, 0, d.width, d.height)
	switch d.photometric {
	case whiteIsZero, blackIsZero:
		if d.photometric == whiteIsZero {
			for i := range d.pix {
				d.pix[i] = 255 - d.pix[i]
			}
		}
		return &image.Gray{Pix: d.pix, Stride: d.width, Rect: bounds}, nil
	case cmyk:
		return &image.CMYK{Pix: d.pix, Stride: 4 * d.width, Rect: bounds}, nil
	}
	if d.kept == 4 && d.extra == 1 {
		return &image.RGBA{Pix: d.pix, Stride: 4 * d.width, Rect: bounds}, nil
	}
	m := image.NewNRGBA(bounds)
	for i := range d.width * d.height {
		m.Pix[4*i+3] = 255
		copy(m.Pix[4*i:], d.pix[i*d.kept:][:d.kept])
	}
	return m, nil
}

var errKind = errors.New("tiff: it is of a kind that is not read; save it as PNG")
