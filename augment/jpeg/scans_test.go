package jpeg_test

import (
	"bytes"
	"image"
	stdjpeg "image/jpeg"
	"testing"

	"pupil/augment/jpeg"
	"pupil/internal/base/random"
)

// grey encodes a plane of noise, and returns its quantization and Huffman tables, its scan without the markers around it, and its samples.
func grey(t *testing.T, width, height int, s *random.Stream) (tables, scan []byte, pix []uint8) {
	t.Helper()
	m := image.NewGray(image.Rect(0, 0, width, height))
	for i := range m.Pix {
		m.Pix[i] = uint8(s.IntN(256))
	}
	var b bytes.Buffer
	if err := stdjpeg.Encode(&b, m, &stdjpeg.Options{Quality: 80}); err != nil {
		t.Fatal(err)
	}
	file := b.Bytes()
	decoded, ok := jpeg.Decode(file)
	if !ok {
		t.Fatal("a grey file is not read")
	}
	frame, dht, sos := bytes.Index(file, []byte{0xff, 0xc0}), bytes.Index(file, []byte{0xff, 0xc4}), bytes.Index(file, []byte{0xff, 0xda})
	tables = append(bytes.Clone(file[2:frame]), file[dht:sos]...)
	return tables, file[sos+10 : len(file)-2], decoded.Pix
}

// A sequential file with a scan for each component, made of three grey ones, has their samples.
func TestScanForEachComponent(t *testing.T) {
	s := random.New(random.PurposeTest, 88)
	for _, size := range [][2]int{{1, 1}, {7, 30}, {16, 16}, {17, 33}, {40, 9}, {50, 50}} {
		width, height := size[0], size[1]
		half := [2]int{(width + 1) / 2, (height + 1) / 2}
		tables, luma, y := grey(t, width, height, s)
		_, blue, cb := grey(t, half[0], half[1], s)
		_, red, cr := grey(t, half[0], half[1], s)
		file := append([]byte{0xff, 0xd8}, tables...)
		file = append(file, 0xff, 0xc0, 0, 17, 8, 0, byte(height), 0, byte(width), 3, 1, 0x22, 0, 2, 0x11, 0, 3, 0x11, 0)
		for i, scan := range [][]byte{luma, blue, red} {
			file = append(append(file, 0xff, 0xda, 0, 8, 1, byte(i+1), 0, 0, 63, 0), scan...)
		}
		file = append(file, 0xff, 0xd9)
		got, ok := jpeg.DecodeScans(file)
		if !ok {
			t.Fatalf("%v: the file is not read", size)
		}
		rows := jpeg.Rows(&image.YCbCr{
			Y: y, Cb: cb, Cr: cr, YStride: width, CStride: half[0],
			SubsampleRatio: image.YCbCrSubsampleRatio420, Rect: image.Rect(0, 0, width, height),
		})
		row := make([]uint8, 3*width)
		for i := range height {
			if rows(row, i); !bytes.Equal(row, got.Pix[i*3*width:][:3*width]) {
				t.Fatalf("%v: row %d differs", size, i)
			}
		}
		if _, ok := jpeg.DecodeScans(bytes.Replace(file, []byte{0xff, 0xda, 0, 8, 1, 3}, []byte{0xff, 0xda, 0, 8, 1, 2}, 1)); ok {
			t.Fatalf("%v: a file without a scan of its third component was read", size)
		}
	}
}

// Scans without an end are not read without an end.
func TestScansAreCounted(t *testing.T) {
	data := read(t, "progressive.jpg")
	sos := bytes.LastIndex(data, []byte{0xff, 0xda})
	many := bytes.Clone(data[:sos])
	for range jpeg.MaxScans {
		many = append(many, data[sos:len(data)-2]...)
	}
	if _, ok := jpeg.DecodeScans(append(many, 0xff, 0xd9)); ok {
		t.Error("they were read")
	}
}
