package tiff

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"io"
	"math"

	xtiff "golang.org/x/image/tiff"

	"pupil/internal/base/bounded"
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

// Size returns the size of an image from its header alone, wherever that lies; 0 x 0 when it cannot be determined so.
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
	if err == nil && (d.planar || d.compression == jpegs || d.photometric == cmyk || d.photometric <= blackIsZero && d.samples > 1) {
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
	} else if d.bits > 16 {
		return nil, errKind
	}
	d.pix = make([]uint8, d.width*d.height*d.kept)
	if err := d.blocks(); err != nil {
		return nil, err
	}
	return d.image()
}

// blocks reads all strips or tiles.
func (d *decoder) blocks() error {
	across, down := (d.width+d.blockWidth-1)/d.blockWidth, (d.height+d.blockHeight-1)/d.blockHeight
	planes, channels := 1, d.samples
	if d.planar {
		planes, channels = min(d.samples, d.kept), 1
	}
	if n := across * down * planes; len(d.offsets) < n || len(d.counts) < n {
		return fmt.Errorf("tiff: it has %d strips or tiles, and needs %d", min(len(d.offsets), len(d.counts)), n)
	}
	for plane := range planes {
		for y := range down {
			for x := range across {
				i := (plane*down+y)*across + x
				if err := d.block(i, x*d.blockWidth, y*d.blockHeight, plane, channels); err != nil {
					return fmt.Errorf("tiff: strip or tile %d: %w", i, err)
				}
			}
		}
	}
	return nil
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
	if depth > 2 && d.blockWidth*height*channels*depth > 4*maxValues {
		return errors.New("it is too large; make the image smaller")
	}
	raw, err := d.unpack(raw, d.blockWidth*height*channels*depth)
	if err != nil {
		return err
	}
	if len(raw) < d.blockWidth*height*channels*depth {
		return io.ErrUnexpectedEOF
	}
	if d.predictor == 2 {
		d.integrate(raw, d.blockWidth, channels, depth)
	} else if d.predictor == 3 {
		d.integrateFloats(raw, d.blockWidth, channels, depth)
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
			d.store(row[depth*i:], d.load(row[depth*i:])+d.load(row[depth*(i-channels):]))
		}
	}
}

// integrateFloats undoes the predictor of Technical Note 3: a row has the highest bytes of all its samples first, and then differences between bytes.
func (d *decoder) integrateFloats(raw []byte, width, channels, depth int) {
	n := width * channels
	sorted := make([]byte, n*depth)
	for row := raw; len(row) >= len(sorted); row = row[len(sorted):] {
		copy(sorted, row)
		for i := channels; i < len(sorted); i++ {
			sorted[i] += sorted[i-channels]
		}
		for i := range n {
			var v uint64
			for b := range depth {
				v = v<<8 | uint64(sorted[b*n+i])
			}
			d.store(row[depth*i:], v)
		}
	}
}

// load returns the bits of the sample that raw begins with.
func (d *decoder) load(raw []byte) uint64 {
	switch d.bits {
	case 8:
		return uint64(raw[0])
	case 16:
		return uint64(d.order.Uint16(raw))
	case 32:
		return uint64(d.order.Uint32(raw))
	}
	return d.order.Uint64(raw)
}

// store is the reverse of load, for samples of several bytes.
func (d *decoder) store(raw []byte, v uint64) {
	switch d.bits {
	case 16:
		d.order.PutUint16(raw, uint16(v))
	case 32:
		d.order.PutUint32(raw, uint32(v))
	case 64:
		d.order.PutUint64(raw, v)
	}
}

// place copies what is seen of a block into the raster, or as 8 bits into pix.
func (d *decoder) place(raw []byte, width, height, left, top, plane, channels, depth int) {
	for y := range min(height, d.height-top) {
		for x := range min(width, d.width-left) {
			to := ((top+y)*d.width+left+x)*d.kept + plane
			for c := range min(channels, d.kept) {
				at := ((y*width+x)*channels + c) * depth
				if d.raster != nil {
					d.raster.Values[to+c] = d.value(raw[at:])
					continue
				}
				v := raw[at]
				if depth == 2 {
					v = uint8((uint32(d.order.Uint16(raw[at:]))*255 + 0x7fff) / 0xffff)
				}
				d.pix[to+c] = v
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

var errKind = errors.New("tiff: unsupported variant; save it as PNG")
