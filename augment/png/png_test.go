package png

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"hash/crc32"
	"image"
	"image/color"
	stdpng "image/png"
	"slices"
	"testing"

	"pupil/internal/base/random"
)

const width, height = 7, 10

func chunk(kind string, data ...byte) []byte {
	c := slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(len(data))), []byte(kind), data)
	return binary.BigEndian.AppendUint32(c, crc32.ChecksumIEEE(c[4:]))
}

// file has a header for a colour type, and then the chunks.
func file(colour byte, chunks ...[]byte) []byte {
	return slices.Concat([]byte("\x89PNG\r\n\x1a\n"), chunk("IHDR", 0, 0, 0, width, 0, 0, 0, height, 8, colour, 0, 0, 0), slices.Concat(chunks...))
}

// noise is so many compressed rows of random values, which take the first filters in turn.
func noise(channels, rows, filters int) []byte {
	var compressed bytes.Buffer
	w, draws := zlib.NewWriter(&compressed), random.New(random.PurposeTest)
	for y := range rows {
		row := []byte{byte((y + 4) % filters)}
		for range width * channels {
			row = append(row, byte(draws.IntN(256)))
		}
		_, _ = w.Write(row) // A buffer takes everything.
	}
	_ = w.Close()
	return compressed.Bytes()
}

// read reports whether Pixels reads a file. If so, image/png must give the same.
func read(t *testing.T, data []byte) bool {
	pix, channels := Pixels(data)
	if pix == nil {
		return false
	}
	m, err := stdpng.Decode(bytes.NewReader(data))
	if err != nil {
		t.Fatalf("there are pixels, but image/png says: %v", err)
	}
	var want []byte
	for i := range m.Bounds().Dx() * m.Bounds().Dy() {
		at := image.Pt(i%m.Bounds().Dx(), i/m.Bounds().Dx())
		c := color.NRGBAModel.Convert(m.At(at.X, at.Y)).(color.NRGBA)
		want = append(want, []byte{c.R, c.G, c.B, c.A}[:channels]...)
		if channels < 4 && c.A < 255 {
			t.Fatalf("the pixel %v has lost its transparency", at)
		}
	}
	if !bytes.Equal(pix, want) {
		t.Fatalf("the values are %v, and image/png gives %v", pix, want)
	}
	return true
}

func TestReadsEveryFilter(t *testing.T) {
	for colour, channels := range channelsOf {
		rows := noise(channels, height, 5)
		if !read(t, file(colour, chunk("tEXt", 'a', 0), chunk("IDAT", rows[:9]...), chunk("IDAT", rows[9:]...), chunk("tIME"), chunk("IEND"))) {
			t.Errorf("a file with %d channels is not read", channels)
		}
	}
}

func TestLeavesTheRest(t *testing.T) {
	rows, end := noise(3, height, 5), chunk("IEND")
	damaged := chunk("IDAT", rows...)
	damaged[len(damaged)-1]++
	for name, data := range map[string][]byte{
		"no end":               file(2, chunk("IDAT", rows...)),
		"a wrong CRC":          file(2, damaged, end),
		"a wrong checksum":     file(2, chunk("IDAT", append(slices.Clone(rows[:len(rows)-4]), 0, 0, 0, 0)...), end),
		"too few rows":         file(2, chunk("IDAT", noise(3, height-1, 5)...), end),
		"too many rows":        file(2, chunk("IDAT", noise(3, height+1, 5)...), end),
		"an unknown filter":    file(2, chunk("IDAT", noise(3, height, 6)...), end),
		"interrupted data":     file(2, chunk("IDAT", rows[:9]...), chunk("tIME"), chunk("IDAT", rows[9:]...), end),
		"a transparent colour": file(2, chunk("tRNS", 0, 0, 0, 0, 0, 0), chunk("IDAT", rows...), end),
		"grey with alpha":      file(4, chunk("IDAT", noise(2, height, 5)...), end),
	} {
		if read(t, data) {
			t.Errorf("a file with %s is read", name)
		}
	}
}

func TestNearestIsPaethsPredictor(t *testing.T) {
	for i := range 1 << 24 {
		a, b, c := i>>16, i>>8&255, i&255
		distance := func(v int) int { return max(a+b-c-v, v-a-b+c) }
		want := c
		if distance(a) <= min(distance(b), distance(c)) {
			want = a
		} else if distance(b) <= distance(c) {
			want = b
		}
		if got := nearest(a, b, c); int(got) != want {
			t.Fatalf("of %d, %d and %d it predicts %d, want %d", a, b, c, got, want)
		}
	}
}

// The fuzzer gives the chunks' contents, since it would hardly find their CRCs.
func FuzzPixels(f *testing.F) {
	for colour, channels := range channelsOf {
		f.Add(colour, "tEXt", noise(channels, height, 5))
	}
	f.Fuzz(func(t *testing.T, colour byte, other string, rows []byte) {
		read(t, file(colour, chunk(other), chunk("IDAT", rows...), chunk("IEND")))
	})
}
