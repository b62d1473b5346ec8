//go:build slow

package augment_test

import (
	"errors"
	"fmt"
	"image/color"
	"runtime"
	"testing"

	"pupil/augment"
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
