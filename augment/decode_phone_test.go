package augment_test

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/color"
	"image/draw"
	"testing"

	"pupil/augment"
	"pupil/internal/tools/testfile"
)

// plainJPEG repeats the first row of units of a small file of one colour: its differences and zeros stand for any size.
func plainJPEG(t *testing.T, width, height int, c color.Color) []byte {
	t.Helper()
	m := image.NewRGBA(image.Rect(0, 0, 16, 16))
	draw.Draw(m, m.Rect, image.NewUniform(c), image.Point{}, draw.Src)
	data := testfile.JPEG(t, m, 75)
	sof, sos := bytes.Index(data, []byte{0xff, 0xc0}), bytes.Index(data, []byte{0xff, 0xda})
	binary.BigEndian.PutUint16(data[sof+5:], uint16(height))
	binary.BigEndian.PutUint16(data[sof+7:], uint16(width))
	// With a restart after each unit, every unit has the bytes of the first.
	unit := data[sos+2+int(binary.BigEndian.Uint16(data[sos+2:])) : len(data)-2]
	out := append(bytes.Clone(data[:sos]), 0xff, 0xdd, 0, 4, 0, 1)
	out = append(out, data[sos:len(data)-2-len(unit)]...)
	for i, n := 0, (width+15)/16*((height+15)/16); i < n; i++ {
		if out = append(out, unit...); i < n-1 {
			out = append(out, 0xff, 0xd0+byte(i%8))
		}
	}
	return append(out, 0xff, 0xd9)
}

// TestDecodeAtLeast: a photograph is read at a fraction of its size, and looks the same; a small one stays as it is.
func TestDecodeAtLeast(t *testing.T) {
	data := plainJPEG(t, 1200, 800, color.RGBA{200, 100, 50, 255})
	for _, c := range []struct{ side, width, height int }{{100, 150, 100}, {101, 300, 200}, {401, 1200, 800}, {1000, 1200, 800}} {
		m, err := augment.DecodeAtLeast(data, 3, c.side)
		if err != nil {
			t.Fatal(err)
		}
		if m.Width != c.width || m.Height != c.height || m.Pix[0] < 198 || m.Pix[0] > 202 {
			t.Errorf("at least %d: %d x %d pixels, red %d; want %d x %d, 200", c.side, m.Width, m.Height, m.Pix[0], c.width, c.height)
		}
	}
	if _, err := augment.DecodeAtLeast(data[:200], 3, 100); err == nil {
		t.Error("half a header is an image")
	}
}
