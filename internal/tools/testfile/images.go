package testfile

import (
	"encoding/binary"
	"image"
	"path/filepath"
	"testing"
)

// Photograph returns a small JPEG in colour.
func Photograph(t testing.TB) []byte {
	t.Helper()
	m := image.NewRGBA(image.Rect(0, 0, 40, 30))
	for i := range m.Pix {
		m.Pix[i] = uint8(i * 7)
	}
	return JPEG(t, m, 75)
}

// IDX makes an IDX file from its numbers and bytes.
func IDX(data []byte, numbers ...uint32) []byte {
	var out []byte
	for _, n := range numbers {
		out = binary.BigEndian.AppendUint32(out, n)
	}
	return append(out, data...)
}

// IDXFiles writes a pair of IDX files of n images of 2 x 1 pixels; image i has the pixels i and 200, and the label i%3.
func IDXFiles(t testing.TB, n int) (images, labels string) {
	t.Helper()
	folder := t.TempDir()
	var pixels, labelled []byte
	for i := range n {
		pixels = append(pixels, byte(i), 200)
		labelled = append(labelled, byte(i%3))
	}
	images, labels = filepath.Join(folder, "images.gz"), filepath.Join(folder, "labels")
	Write(t, images, Gzip(t, IDX(pixels, 0x803, uint32(n), 1, 2)))
	Write(t, labels, IDX(labelled, 0x801, uint32(n)))
	return images, labels
}
