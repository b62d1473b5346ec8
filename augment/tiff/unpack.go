package tiff

import (
	"bytes"
	"compress/zlib"
	"errors"
	"image"
	"image/color"
	"image/jpeg"
	"io"

	"golang.org/x/image/tiff/lzw"
)

// unpack returns the content of a strip or tile, of at most so many bytes.
func (d *decoder) unpack(raw []byte, most int) ([]byte, error) {
	var in io.ReadCloser
	switch d.compression {
	case plain:
		return bytes.Clone(raw[:min(most, len(raw))]), nil
	case packBits:
		return runs(raw, most)
	case lzws:
		in = lzw.NewReader(bytes.NewReader(raw), lzw.MSB, 8)
	default:
		var err error
		if in, err = zlib.NewReader(bytes.NewReader(raw)); err != nil {
			return nil, err
		}
	}
	defer in.Close()
	return io.ReadAll(io.LimitReader(in, int64(most)))
}

// runs unpacks PackBits: a count n and n + 1 bytes, or 257 - n times the next byte.
func runs(raw []byte, most int) ([]byte, error) {
	var out []byte
	for len(raw) > 1 && len(out) < most {
		n := int(raw[0])
		raw = raw[1:]
		switch {
		case n < 128:
			if n+1 > len(raw) {
				return nil, io.ErrUnexpectedEOF
			}
			out, raw = append(out, raw[:n+1]...), raw[n+1:]
		case n > 128:
			out, raw = append(out, bytes.Repeat(raw[:1], 257-n)...), raw[1:]
		}
	}
	return out[:min(most, len(out))], nil
}

// jpeg decodes a block that is a JPEG file without the tables that all share. Its samples are as the file has them, but for YCbCr, which
// becomes RGB.
func (d *decoder) jpeg(raw []byte, channels int) (pix []byte, width, height int, err error) {
	if len(raw) < 4 {
		return nil, 0, 0, io.ErrUnexpectedEOF
	}
	transform := byte(0)
	if d.photometric == ycbcr {
		transform = 1
	}
	file := append([]byte("\xff\xd8\xff\xee\x00\x0eAdobe\x00\x64\x00\x00\x00\x00"), transform)
	if len(d.tables) > 4 {
		file = append(file, d.tables[2:len(d.tables)-2]...)
	}
	file = append(file, raw[2:]...)
	c, err := jpeg.DecodeConfig(bytes.NewReader(file))
	if err != nil {
		return nil, 0, 0, err
	}
	if c.Width > d.blockWidth+16 || c.Height > d.blockHeight+16 {
		return nil, 0, 0, errors.New("its embedded JPEG is larger than the image")
	}
	m, err := jpeg.Decode(bytes.NewReader(file))
	if err != nil {
		return nil, 0, 0, err
	}
	pix = make([]byte, 0, c.Width*c.Height*channels)
	for y := range c.Height {
		for x := range c.Width {
			pix = append(pix, samples(m, x, y)...)
		}
	}
	if len(pix) != c.Width*c.Height*channels {
		return nil, 0, 0, errors.New("its embedded JPEG has a different colour space than the header declares")
	}
	return pix, c.Width, c.Height, nil
}

// samples are those of a pixel. The standard library takes CMYK for inverted, as Adobe writes it outside of TIFF.
func samples(m image.Image, x, y int) []byte {
	switch m := m.(type) {
	case *image.Gray:
		return []byte{m.GrayAt(x, y).Y}
	case *image.CMYK:
		c := m.CMYKAt(x, y)
		return []byte{255 - c.C, 255 - c.M, 255 - c.Y, 255 - c.K}
	}
	c := color.NRGBAModel.Convert(m.At(x, y)).(color.NRGBA)
	return []byte{c.R, c.G, c.B}
}
