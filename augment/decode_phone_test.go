package augment_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"runtime"
	"testing"

	"pupil/augment"
	"pupil/internal/tools/testfile"
)

// TestPhotographsOfPhones: 108 and 200 megapixels come out smaller, upright, in the right colours, and with little memory.
func TestPhotographsOfPhones(t *testing.T) {
	for _, size := range [][2]int{{12032, 9024}, {16320, 12240}} {
		data := plainJPEG(t, size[0], size[1], color.RGBA{200, 100, 50, 255})
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		m, err := augment.Decode(data, 3)
		runtime.ReadMemStats(&after)
		if err != nil {
			t.Fatal(err)
		}
		if m.Width != (size[0]+3)/4 || m.Height != (size[1]+3)/4 {
			t.Errorf("%v became %d x %d", size, m.Width, m.Height)
		}
		for i, want := range []uint8{200, 100, 50} {
			if got := m.Pix[len(m.Pix)/2/3*3+i]; max(got, want)-min(got, want) > 2 {
				t.Errorf("channel %d is %d, want %d", i, got, want)
			}
		}
		if used := after.TotalAlloc - before.TotalAlloc; used > 64<<20 {
			t.Errorf("%v took %d MB", size, used>>20)
		}
	}
	if _, err := augment.Decode(plainJPEG(t, 65000, 4200, color.Black), 3); !errors.Is(err, augment.ErrTooLarge) {
		t.Errorf("273 megapixels: %v", err)
	}
}

// TestLimitOfOnesOwn: who has the memory may read larger images of every kind.
func TestLimitOfOnesOwn(t *testing.T) {
	header := fmt.Sprintf("P5 %d %d 255\n", 1<<14, 1<<12+1)
	data := append([]byte(header), make([]byte, 1<<14*(1<<12+1))...)
	if _, err := augment.Decode(data, 1); !errors.Is(err, augment.ErrTooLarge) {
		t.Errorf("above the usual limit: %v", err)
	}
	m, err := augment.DecodeWithin(data, 1, [3]uint8{}, 1<<27)
	if err != nil || m.Width != 1<<14 || m.Height != 1<<12+1 {
		t.Errorf("below one's own: %v", err)
	}
	if _, err := augment.DecodeWithin(data, 1, [3]uint8{}, 1<<26+1); !errors.Is(err, augment.ErrTooLarge) {
		t.Errorf("above one's own: %v", err)
	}
}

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
