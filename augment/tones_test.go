package augment_test

import (
	"image"
	"image/color"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/augment/tiff"
	"pupil/internal/tools/testfile"
)

// stripes is a PNG of 16 bits with upright stripes of these values, each so many pixels wide and high.
func stripes(t *testing.T, side int, values ...uint16) []byte {
	m := image.NewGray16(image.Rect(0, 0, side*len(values), side))
	for i := range len(m.Pix) / 2 {
		x := i % m.Rect.Dx()
		m.SetGray16(x, i/m.Rect.Dx(), color.Gray16{values[x/side]})
	}
	return testfile.PNG(t, m)
}

func toned(t *testing.T, data []byte, tones augment.Tones) []uint8 {
	t.Helper()
	p, err := augment.New(augment.Config{Size: 1, Channels: 1, Tones: tones})
	if err != nil {
		t.Fatal(err)
	}
	m, _, err := p.Decode(augment.Interpolated, data, 1, 0)
	if err != nil {
		t.Fatal(err)
	}
	return m.Pix
}

func TestLevels(t *testing.T) {
	floats := (&tiff.Raster{Width: 3, Height: 1, Channels: 1, Values: []float32{-1, 0, 4}}).Encode(1)
	for name, c := range map[string]struct {
		file   []byte
		levels [2]float64
		want   []uint8
	}{
		"16 bits":             {stripes(t, 1, 50, 120, 900), [2]float64{}, []uint8{0, 0, 4}},
		"16 bits with levels": {stripes(t, 1, 50, 120, 900), [2]float64{100, 200}, []uint8{0, 51, 255}},
		"floats":              {floats, [2]float64{}, []uint8{0, 51, 255}},
		"floats with levels":  {floats, [2]float64{0, 20}, []uint8{0, 0, 51}},
		"8 bits with levels":  {[]byte("P2 2 1 255 7 150 "), [2]float64{100, 200}, []uint8{7, 150}},
		"16 bits in colour":   {[]byte("P3 1 1 65535 200 0 0 "), [2]float64{100, 200}, []uint8{76}},
	} {
		if got := toned(t, c.file, augment.Tones{Levels: c.levels}); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestSmallerKeepsDimValues(t *testing.T) {
	small := augment.Smaller(stripes(t, 8, 100, 120), 2)
	if got, want := toned(t, small, augment.Tones{Levels: [2]float64{100, 200}}), []uint8{0, 8, 46, 51, 0, 8, 46, 51}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if m, err := augment.DecodeAtLeast(small, 1, 1); err != nil || m.Pix[0] != 0 || m.Pix[3] != 255 {
		t.Errorf("as a thumbnail: %v, %v", m, err)
	}
}

func TestSpanIgnoresHotPixels(t *testing.T) {
	if s, deep := augment.DeepSpan(stripes(t, 1, 10, 10, 65535, 90, 90, 0, 40)); !deep || s.Low != 10 || s.High != 90 || !s.Narrow() {
		t.Errorf("%+v, %v", s, deep)
	}
}

func TestWrongTones(t *testing.T) {
	for _, tones := range []augment.Tones{{Background: "pink"}, {Levels: [2]float64{5, 5}}, {Levels: [2]float64{0, 1e300}}} {
		if _, err := augment.New(augment.Config{Size: 1, Channels: 1, Tones: tones}); err == nil {
			t.Errorf("%v is accepted", tones)
		}
	}
}
