package caption_test

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf8"

	"pupil/internal/data/caption"
)

// ExifTool writes the usual formats for the tests of package sidecar. These are the raw ones, which it does not.

// exif is a block with one artist of more than four bytes.
func exif(artist string) string {
	length := binary.LittleEndian.AppendUint32(nil, uint32(len(artist)))
	return "II*\x00\x08\x00\x00\x00\x01\x00\x3b\x01\x02\x00" + string(length) + "\x1a\x00\x00\x00\x00\x00\x00\x00" + artist
}

var files = map[string]string{
	"NEF": exif("Jürgen"),
	"ORF": "IIRO" + exif("Jürgen")[4:],
	"RAF": "FUJIFILMCCD-RAW \xff\xd8\xff\xe1\x00\x29Exif\x00\x00" + exif("Jürgen"),
	"CR3": "\x00\x00\x00\x0cftypcrx \x00\x00\x00\x29CMT1" + exif("Jürgen"),
}

func TestRawFiles(t *testing.T) {
	for name, data := range files {
		if got := caption.Read([]byte(data))[caption.Artist]; strings.Join(got, "|") != "Jürgen" {
			t.Errorf("%s has the artists %q", name, got)
		}
		for end := range len(data) {
			check(t, []byte(data[:end]))
		}
	}
}

func check(t *testing.T, data []byte) {
	for field, values := range caption.Read(data) {
		if text := strings.Join(values, ""); text == "" || !utf8.ValidString(text) {
			t.Errorf("%s of %q is blank or not UTF-8: %q", field, data, values)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, data := range files {
		f.Add([]byte(data))
	}
	f.Add([]byte(exif("J\xfcrgen")))
	f.Fuzz(check)
}
