package augment_test

import (
	"bytes"
	"encoding/binary"
	"image/jpeg"
	"path/filepath"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/tools/testfile"
)

func fixture(t testing.TB, name string) []byte {
	t.Helper()
	return testfile.Read(t, "testdata/"+name)
}

// TestMendedJPEG: without its last marker, its Huffman tables or Adobe's marker, a file has the pixels that it has with them.
func TestMendedJPEG(t *testing.T) {
	cmyk := fixture(t, "cmyk.jpg")
	at := bytes.Index(cmyk, []byte("\xff\xee"))
	if at < 0 {
		t.Fatal("the file has no segment of Adobe's")
	}
	unmarked := append(bytes.Clone(cmyk[:at]), cmyk[at+2+int(binary.BigEndian.Uint16(cmyk[at+2:])):]...)
	photo, err := augment.Decode(fixture(t, "chroma-420.jpg"), 3)
	var usual bytes.Buffer // which has the standard's tables
	if err != nil || jpeg.Encode(&usual, photo.Drawn(photo.Width, photo.Height), nil) != nil {
		t.Fatal(err)
	}
	tables, scan := bytes.Index(usual.Bytes(), []byte("\xff\xc4")), bytes.Index(usual.Bytes(), []byte("\xff\xda"))
	webcam := slices.Concat(usual.Bytes()[:tables], usual.Bytes()[scan:])
	for name, tt := range map[string]struct{ whole, torn []byte }{
		"no tables":             {usual.Bytes(), webcam},
		"no tables, and padded": {usual.Bytes(), append(bytes.Clone(webcam), make([]byte, 100)...)},
		"no tables and no end":  {usual.Bytes(), webcam[:len(webcam)-2]},
		"no end":                {fixture(t, "chroma-420.jpg"), bytes.TrimSuffix(fixture(t, "chroma-420.jpg"), []byte("\xff\xd9"))},
		"no end, progressive":   {fixture(t, "progressive.jpg"), bytes.TrimSuffix(fixture(t, "progressive.jpg"), []byte("\xff\xd9"))},
		"CMYK without a marker": {cmyk, unmarked},
		"CMYK without both":     {cmyk, bytes.TrimSuffix(unmarked, []byte("\xff\xd9"))},
	} {
		if bytes.Equal(tt.whole, tt.torn) {
			t.Fatalf("%s: nothing is missing", name)
		}
		want, err := augment.Decode(tt.whole, 3)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := augment.Decode(tt.torn, 3); err != nil || !bytes.Equal(got.Pix, want.Pix) {
			t.Errorf("%s: other pixels, %v", name, err)
		}
	}
	half := fixture(t, "chroma-420.jpg")
	if _, err := augment.Decode(half[:len(half)*3/4], 3); err == nil {
		t.Error("a JPEG without its last quarter was read")
	}
}

// TestAnimatedWebP: an animation is its first frame.
func TestAnimatedWebP(t *testing.T) {
	for _, name := range []string{"lossy.webp", "rgb.webp"} {
		still := fixture(t, name)
		want, err := augment.Decode(still, 3)
		if err != nil {
			t.Fatal(err)
		}
		size := []byte{byte(want.Width - 1), 0, 0, byte(want.Height - 1), 0, 0}
		frame := append(append(make([]byte, 6), size...), 100, 0, 0, 0) // at (0, 0), for 100 ms
		frame = append(frame, still[12:]...)
		body := append([]byte("WEBPVP8X\x0a\x00\x00\x00\x02\x00\x00\x00"), size...)
		body = append(body, "ANIM\x06\x00\x00\x00\xff\xff\xff\xff\x00\x00"...)
		for range 2 {
			body = append(binary.LittleEndian.AppendUint32(append(body, "ANMF"...), uint32(len(frame))), frame...)
		}
		file := append(binary.LittleEndian.AppendUint32([]byte("RIFF"), uint32(len(body))), body...)
		if got, err := augment.Decode(file, 3); err != nil || got.Width != want.Width || !bytes.Equal(got.Pix, want.Pix) {
			t.Errorf("%s: other pixels, %v", name, err)
		}
		if _, width, height, err := augment.Describe(file); err != nil || width != want.Width || height != want.Height {
			t.Errorf("%s: %d x %d, %v", name, width, height, err)
		}
	}
}

// TestAppended: what follows the end of a file, as the video of a motion photo does, changes nothing, whatever it looks like.
func TestAppended(t *testing.T) {
	tail := bytes.Repeat([]byte("\xff\xda\x00\x02video\xff\xd8"), 300)
	files := map[string][]byte{"ppm": []byte("P6 1 1 255\nabc"), "plain pgm": []byte("P2 1 1 255 7\n")}
	for _, pattern := range []string{"*.jpg", "*.png", "*.gif", "*.webp", "*.bmp", "*.tiff"} {
		names, _ := filepath.Glob(filepath.Join("testdata", pattern))
		for _, name := range names {
			files[name] = testfile.Read(t, name)
		}
	}
	for name, file := range files {
		for _, by := range []augment.Decoding{augment.Interpolated, augment.Repeated} {
			want, _, err := by.Decode(file, 3, [3]uint8{}, 0)
			if err != nil && by == augment.Repeated { // which reads fewer kinds
				continue
			}
			got, _, other := by.Decode(slices.Concat(file, tail), 3, [3]uint8{}, 0)
			if err != nil || other != nil || !bytes.Equal(got.Pix, want.Pix) {
				t.Errorf("%s: other pixels; %v, %v", name, err, other)
			}
		}
	}
	// Neither do bytes in a segment count as scans.
	file := fixture(t, "progressive.jpg")
	comment := binary.BigEndian.AppendUint16([]byte("\xff\xfe"), uint16(2+len(tail)))
	if _, err := augment.Decode(slices.Concat(file[:2], comment, tail, file[2:]), 3); err != nil {
		t.Error(err)
	}
}
