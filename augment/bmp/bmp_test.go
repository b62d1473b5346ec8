package bmp_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"image"
	"slices"
	"strings"
	"testing"

	"pupil/augment/bmp"
)

// file is a BMP file of 40 + len(more) bytes of header.
func file(width, height int32, depth uint16, compression uint32, more, pixels string) []byte {
	b := []byte("BM")
	le := binary.LittleEndian
	b = le.AppendUint32(b, uint32(54+len(more)+len(pixels)))
	b = le.AppendUint32(b, 0)
	b = le.AppendUint32(b, uint32(54+len(more)))
	b = le.AppendUint32(b, 40)
	b = le.AppendUint32(b, uint32(width))
	b = le.AppendUint32(b, uint32(height))
	b = le.AppendUint16(b, 1)
	b = le.AppendUint16(b, depth)
	b = le.AppendUint32(b, compression)
	b = append(b, make([]byte, 12)...)
	b = le.AppendUint32(b, uint32(len(more)/4)) // colours
	b = le.AppendUint32(b, 0)
	return append(append(b, more...), pixels...)
}

// palette has black, red and white.
const palette = "\x00\x00\x00\x00\x00\x00\xff\x00\xff\xff\xff\x00"

// show writes an image with a letter for each pixel.
func show(m image.Image) string {
	var rows []string
	for y := range m.Bounds().Dy() {
		row := ""
		for x := range m.Bounds().Dx() {
			r, g, b, _ := m.At(x, y).RGBA()
			row += map[[3]uint32]string{{0, 0, 0}: ".", {0xffff, 0, 0}: "r", {0xffff, 0xffff, 0xffff}: "w", {0, 0xffff, 0}: "g"}[[3]uint32{r, g, b}]
		}
		rows = append(rows, row)
	}
	return strings.Join(rows, " ")
}

func Example() {
	m, err := bmp.Decode(bytes.NewReader(file(3, 1, 8, 1, palette, "\x02\x01\x01\x02\x00\x01")))
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(show(m))
	// Output: rrw
}

func TestKinds(t *testing.T) {
	for name, tt := range map[string]struct {
		data []byte
		want string
	}{
		"8 bits":         {file(4, 2, 8, 1, palette, "\x04\x01\x00\x00\x00\x03\x02\x00\x01\x00\x01\x02\x00\x01"), "w.rw rrrr"},
		"steps":          {file(3, 3, 8, 1, palette, "\x01\x01\x00\x02\x01\x01\x01\x02\x00\x00\x03\x01\x00\x01"), "rrr ..w r.."},
		"4 bits":         {file(5, 1, 4, 2, palette, "\x03\x12\x00\x00\x00\x01"), "rwr.."},
		"4 bits, as is":  {file(5, 1, 4, 2, palette, "\x00\x05\x12\x01\x20\x00\x00\x01"), "rw.rw"},
		"from the top":   {file(2, -2, 8, 1, palette, "\x02\x01\x00\x00\x02\x02\x00\x01"), "rr ww"},
		"16 bits":        {file(3, 1, 16, 0, "", "\x00\x7c\xff\x7f\xe0\x03\x00\x00"), "rwg"},
		"16 bits, masks": {file(3, 1, 16, 3, "\x00\xf8\x00\x00\xe0\x07\x00\x00\x1f\x00\x00\x00", "\x00\xf8\xff\xff\xe0\x07\x00\x00"), "rwg"},
		"32 bits, masks": {file(1, 1, 32, 3, "\xff\x00\x00\x00\x00\xff\x00\x00\x00\x00\xff\x00", "\xff\x00\x00\x00"), "r"},
		"24 bits":        {file(1, 1, 24, 0, "", "\x00\x00\xff\x00"), "r"},
	} {
		m, err := bmp.Decode(bytes.NewReader(tt.data))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := show(m); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
		c, err := bmp.DecodeConfig(bytes.NewReader(tt.data))
		if err != nil || c.Width != m.Bounds().Dx() || c.Height != m.Bounds().Dy() {
			t.Errorf("%s: %d x %d, %v", name, c.Width, c.Height, err)
		}
	}
	for name, data := range map[string][]byte{
		"cut":           file(3, 3, 8, 1, palette, "\x03\x01\x00\x00"),
		"cut colours":   file(9, 1, 8, 1, palette, "\x00\x09\x01"),
		"no colour":     file(1, 1, 8, 1, palette, "\x01\x09\x00\x01"),
		"torn masks":    file(1, 1, 16, 3, "\x05\x00\x00\x00\x00\xff\x00\x00\x00\x00\xff\x00", "\x00\x00\x00\x00"),
		"a JPEG in BMP": file(1, 1, 0, 4, "", "\xff\xd8"),
	} {
		if m, err := bmp.Decode(bytes.NewReader(data)); err == nil {
			t.Errorf("%s: %s", name, show(m))
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(file(4, 2, 8, 1, palette, "\x04\x01\x00\x00\x00\x03\x02\x00\x01\x00\x01\x02\x00\x01"))
	f.Add(file(5, 1, 4, 2, palette, "\x00\x05\x12\x01\x20\x00\x00\x01"))
	f.Add(file(3, 1, 16, 3, "\x00\xf8\x00\x00\xe0\x07\x00\x00\x1f\x00\x00\x00", "\x00\xf8\xff\xff\xe0\x07\x00\x00"))
	for _, height := range []int32{2, -2, 3} {
		f.Add(file(2, height, 24, 0, "", "abcdef..ghijkl.."))
	}
	f.Add(file(1, 1, 24, 0, palette, "abc."))
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := bmp.DecodeConfig(bytes.NewReader(data))
		if err != nil || c.Width > 1<<10 || c.Height > 1<<10 {
			return // the caller checks the size
		}
		m, err := bmp.Decode(bytes.NewReader(data))
		if err == nil && (m.Bounds().Dx() != c.Width || m.Bounds().Dy() != c.Height) {
			t.Errorf("%v, and the header says %d x %d", m.Bounds(), c.Width, c.Height)
		}
		var want []byte
		if err == nil && data[28] == 24 {
			for pixel := range slices.Chunk(m.(*image.RGBA).Pix, 4) {
				want = append(want, pixel[:3]...)
			}
		}
		if got, _ := bmp.Pixels(data); !bytes.Equal(got, want) {
			t.Errorf("the pixels are %q, and Decode gives %q", got, want)
		}
	})
}
