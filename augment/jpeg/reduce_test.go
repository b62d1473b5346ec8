package jpeg_test

import (
	"bytes"
	"image"
	"image/color"
	stdjpeg "image/jpeg"
	"reflect"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/augment/jpeg"
)

// A reduced image has the means of the whole one's squares, but for how chroma is interpolated, at any size and with any chroma.
func TestReducedIsTheMeanOfSquares(t *testing.T) {
	for _, name := range files {
		if !strings.Contains(name, "narrow") { // half of whose chroma stands for one pixel instead of two
			compareReduced(t, name, read(t, name))
		}
	}
	for _, size := range [][2]int{{1, 1}, {2, 9}, {17, 33}, {40, 15}, {64, 16}} {
		m := image.NewRGBA(image.Rect(0, 0, size[0], size[1]))
		for y := range size[1] {
			for x := range size[0] {
				m.SetRGBA(x, y, color.RGBA{uint8(60 + 2*x), uint8(200 - 3*y), uint8(100 + x), 255})
			}
		}
		var file bytes.Buffer
		if err := stdjpeg.Encode(&file, m, &stdjpeg.Options{Quality: 95}); err != nil {
			t.Fatal(err)
		}
		compareReduced(t, "a gradient", file.Bytes())
	}
}

func compareReduced(t *testing.T, name string, data []byte) {
	t.Helper()
	whole, ok := jpeg.Decode(data)
	if !ok {
		t.Fatalf("%s is not read", name)
	}
	for _, factor := range []int{2, 4, 8} {
		m, ok := jpeg.DecodeReduced(data, factor)
		if !ok || m.Width != (whole.Width+factor-1)/factor || m.Height != (whole.Height+factor-1)/factor || m.Channels != whole.Channels {
			t.Fatalf("%s / %d: read %v, %+v", name, factor, ok, m)
		}
		var rows []uint8
		all, ok := jpeg.DecodeSizes(data, func(rgb []uint8) { rows = append(rows, rgb...) }, factor, 1)
		if !ok || !reflect.DeepEqual(all, []*jpeg.Image{m, whole}) || !bytes.Equal(rows, (*augment.Image)(whole).Convert(3).Pix) {
			t.Errorf("%s / %d: DecodeSizes gives other pixels", name, factor)
		}
		total := 0
		for i, v := range m.Pix {
			x, y, c := i/m.Channels%m.Width, i/m.Channels/m.Width, i%m.Channels
			sum, n := 0, 0
			for sy := y * factor; sy < min((y+1)*factor, whole.Height); sy++ {
				for sx := x * factor; sx < min((x+1)*factor, whole.Width); sx++ {
					sum, n = sum+int(whole.Pix[(sy*whole.Width+sx)*whole.Channels+c]), n+1
				}
			}
			total += max(int(v)-sum/n, sum/n-int(v))
		}
		if mean := float64(total) / float64(len(m.Pix)); mean > 3 {
			t.Errorf("%s / %d: the mean difference is %.2f", name, factor, mean)
		}
	}
	if _, ok := jpeg.DecodeReduced(data[:len(data)-2], 8); ok {
		t.Errorf("%s without its end was read", name)
	}
}

func FuzzDecodeReduced(f *testing.F) {
	f.Add(read(f, "progressive-420.jpg"), 4)
	f.Add(read(f, "progressive-restart.jpg"), 8)
	for _, name := range files {
		f.Add(read(f, name), 2)
		f.Add(read(f, name), 8)
	}
	f.Fuzz(func(t *testing.T, data []byte, factor int) {
		if width, height, _ := jpeg.Size(data); width*height > 1<<20 {
			return // the caller checks the size
		}
		whole, ok := jpeg.Decode(data)
		m, reduced := jpeg.DecodeReduced(data, factor)
		if known := factor == 2 || factor == 4 || factor == 8; reduced != (ok && known) {
			t.Fatalf("whole it is read %v, reduced by %d %v", ok, factor, reduced)
		}
		progressive := bytes.Contains(data, []byte{0xff, 0xc2})
		if draft, ok := jpeg.DecodeDraft(data, factor); ok != (reduced && factor < 8) && !(ok && progressive) || ok && reduced && len(draft.Pix) != len(m.Pix) {
			t.Fatalf("reduced by %d it is read %v, as a draft %v", factor, reduced, ok)
		}
		if all, ok := jpeg.DecodeSizes(data, func([]uint8) {}, factor); reduced && (!ok || !reflect.DeepEqual(all[0], m)) {
			t.Fatalf("DecodeSizes differs at 1/%d", factor)
		}
		if reduced && (m.Width != (whole.Width+factor-1)/factor || len(m.Pix) != m.Width*m.Height*m.Channels) {
			t.Fatalf("%d x %d became %d x %d with %d values", whole.Width, whole.Height, m.Width, m.Height, len(m.Pix))
		}
	})
}
