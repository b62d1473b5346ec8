package bmp

import (
	"bytes"
	"encoding/binary"
	"errors"
	"image"
	"image/color"
	"io"
	"math/bits"

	xbmp "golang.org/x/image/bmp"

	"pupil/internal/base/bounded"
)

// Kinds of compression of the header BITMAPINFOHEADER.
const (
	plain     = 0
	rle8      = 1
	rle4      = 2
	bitfields = 3
)

var errHeader = errors.New("bmp: unsupported header; save it as PNG")

// header is what counts of a BMP file's headers, 14 and 40 bytes or more.
type header struct {
	size, offset, compression uint32
	width, height             int
	depth                     uint16
	down                      bool // rows from the top
}

// unusual reads the header of a file that the library does not know. The caller has found "BM".
func unusual(data []byte) (h header, ok bool) {
	if len(data) < 54 {
		return h, false
	}
	u32 := func(at int) uint32 { return binary.LittleEndian.Uint32(data[at:]) }
	h = header{size: u32(14), offset: u32(10), compression: u32(30), width: int(int32(u32(18))), height: int(int32(u32(22))), depth: binary.LittleEndian.Uint16(data[28:])}
	if h.height < 0 {
		h.height, h.down = -h.height, true
	}
	switch {
	case h.size < 40 || uint64(h.size)+14 > uint64(len(data)) || uint64(h.offset) > uint64(len(data)) || h.width < 1 || h.height < 1:
		return h, false
	case h.compression == rle8 && h.depth == 8, h.compression == rle4 && h.depth == 4:
		return h, true
	case h.compression == bitfields && (h.depth == 16 || h.depth == 32), h.compression == plain && h.depth == 16:
		return h, true
	}
	return h, false
}

// DecodeConfig returns the size of an image.
func DecodeConfig(r io.Reader) (image.Config, error) {
	data, err := bounded.Rest(r)
	if err != nil {
		return image.Config{}, err
	}
	c, err := xbmp.DecodeConfig(bytes.NewReader(data))
	if h, ok := unusual(data); errors.Is(err, xbmp.ErrUnsupported) && ok {
		return image.Config{Width: h.width, Height: h.height}, nil
	}
	return c, err
}

// Pixels returns the RGB values of a whole file with 24 bits for each pixel, from the top row down, and their 3 channels. For other files it returns nil.
// It is Decode without the detour through RGBA.
func Pixels(data []byte) (pix []byte, channels int) {
	h, _ := unusual(data)
	if _, err := xbmp.DecodeConfig(bytes.NewReader(data)); err != nil || h.depth != 24 || h.width < 1 {
		return nil, 0
	}
	rows, stride := data[h.offset:], (3*h.width+3)&^3
	if len(rows)/stride < h.height {
		return nil, 0
	}
	pix = make([]byte, 3*h.width*h.height)
	for y := range h.height {
		to, from := pix[3*h.width*y:][:3*h.width], rows[stride*(h.height-1-y):]
		if h.down {
			from = rows[stride*y:]
		}
		for from = from[:len(to)]; len(to) >= 3 && len(from) >= 3; to, from = to[3:], from[3:] {
			to[0], to[1], to[2] = from[2], from[1], from[0]
		}
	}
	return pix, 3
}

// Decode reads an image, whose size the caller has checked.
func Decode(r io.Reader) (image.Image, error) {
	data, err := bounded.Rest(r)
	if err != nil {
		return nil, err
	}
	m, err := xbmp.Decode(bytes.NewReader(data))
	h, ok := unusual(data)
	if !errors.Is(err, xbmp.ErrUnsupported) || !ok {
		return m, err
	}
	if h.compression == rle8 || h.compression == rle4 {
		return h.runs(data)
	}
	return h.masked(data)
}

// row is the place of the y-th row of the file.
func (h header) row(y int) int {
	if h.down {
		return y
	}
	return h.height - 1 - y
}

// runs unpacks run-length encoding: a count and a colour, or 0 and an escape: the end of a row (0) or of the image (1), a step to the
// right and up (2), or a number of colours as they are, padded to 16 bits. What is stepped over has the first colour.
func (h header) runs(data []byte) (image.Image, error) {
	m := image.NewPaletted(image.Rect(0, 0, h.width, h.height), nil)
	used := int(binary.LittleEndian.Uint32(data[46:]))
	if used < 1 || used > 1<<h.depth {
		used = 1 << h.depth
	}
	colours := data[14+h.size:]
	for i := 0; i < used && len(colours) >= 4; i++ {
		m.Palette = append(m.Palette, bgr(colours))
		colours = colours[4:]
	}
	x, y := 0, 0
	put := func(colour byte) error {
		if x < h.width && y < h.height {
			if int(colour) >= len(m.Palette) {
				return errors.New("bmp: a colour is not in the palette")
			}
			m.Pix[h.row(y)*m.Stride+x] = colour
		}
		x++
		return nil
	}
	nibble := func(pair byte, i int) byte {
		if h.compression == rle8 {
			return pair
		}
		return pair >> (4 * (1 - i%2)) & 15
	}
	for in := data[h.offset:]; len(in) >= 2 && y < h.height; {
		n, code := int(in[0]), in[1]
		in = in[2:]
		switch {
		case n > 0:
			for i := range n {
				if err := put(nibble(code, i)); err != nil {
					return nil, err
				}
			}
		case code == 0:
			x, y = 0, y+1
		case code == 1:
			return m, nil
		case code == 2:
			if len(in) < 2 {
				return nil, io.ErrUnexpectedEOF
			}
			x, y, in = x+int(in[0]), y+int(in[1]), in[2:]
		default:
			size := int(code)
			if h.compression == rle4 {
				size = (size + 1) / 2
			}
			if size+size%2 > len(in) {
				return nil, io.ErrUnexpectedEOF
			}
			for i := range int(code) {
				at := i
				if h.compression == rle4 {
					at = i / 2
				}
				if err := put(nibble(in[at], i)); err != nil {
					return nil, err
				}
			}
			in = in[size+size%2:]
		}
	}
	if y < h.height-1 {
		return nil, io.ErrUnexpectedEOF
	}
	return m, nil
}

// masked reads pixels of 16 or 32 bits, of which masks say where the colours are: 5 bits each without any.
func (h header) masked(data []byte) (image.Image, error) {
	masks := [3]uint32{0x7c00, 0x3e0, 0x1f}
	if h.compression == bitfields {
		if len(data) < 66 {
			return nil, io.ErrUnexpectedEOF
		}
		for i := range masks {
			masks[i] = binary.LittleEndian.Uint32(data[54+4*i:])
		}
	}
	for _, mask := range masks {
		if mask == 0 || bits.OnesCount32(mask) != bits.Len32(mask)-bits.TrailingZeros32(mask) {
			return nil, errHeader
		}
	}
	m := image.NewNRGBA(image.Rect(0, 0, h.width, h.height))
	size := int(h.depth / 8)
	stride := (h.width*size + 3) / 4 * 4
	in := data[h.offset:]
	for y := range h.height {
		if len(in) < h.width*size {
			return nil, io.ErrUnexpectedEOF
		}
		dst := m.Pix[h.row(y)*m.Stride:]
		for x := range h.width {
			pixel := uint32(binary.LittleEndian.Uint16(in[x*size:]))
			if size == 4 {
				pixel = binary.LittleEndian.Uint32(in[x*size:])
			}
			for i, mask := range masks {
				low := bits.TrailingZeros32(mask)
				dst[4*x+i] = uint8((uint64((pixel&mask)>>low)*255 + uint64(mask>>low)/2) / uint64(mask>>low))
			}
			dst[4*x+3] = 255
		}
		in = in[min(stride, len(in)):]
	}
	return m, nil
}

// bgr is a colour of the palette.
func bgr(b []byte) color.Color { return color.NRGBA{b[2], b[1], b[0], 255} }
