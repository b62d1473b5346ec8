package caption_test

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"fmt"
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

func segment(marker, data string) string {
	return "\xff" + marker + string(binary.BigEndian.AppendUint16(nil, uint16(len(data)+2))) + data
}

func sized(data string) string { return string(binary.BigEndian.AppendUint32(nil, uint32(len(data)))) }

func keyword(text string) string { return "\x1c\x02\x19" + sized(text)[2:] + text }

func png(kind, chunk string) string {
	return "\x89PNG\r\n\x1a\n" + sized(chunk) + kind + chunk + "sum."
}

func TestPlacesOfMetadata(t *testing.T) {
	const photoshop, odd = "Photoshop 3.0\x00", "8BIM\x03\xf3\x00\x00\x00\x00\x00\x01x\x00"
	records := keyword("città") + keyword("caf\xe9")
	resource := "8BIM\x04\x04\x04IPTC\x00" + sized(records) + records
	profile := func(name, data string) string { return fmt.Sprintf("\n%s\n%8d\n%x\n", name, len(data), data) }
	var packed bytes.Buffer
	w := zlib.NewWriter(&packed)
	fmt.Fprint(w, profile("8bim", odd+resource))
	w.Close()
	tagged := func(tag, text string) string { return strings.Replace(exif(text), "\x3b\x01", tag, 1) }
	for i, c := range []struct {
		file  string
		field caption.Field
		want  string
	}{
		{"\xff\xd8" + segment("\xed", "Adobe_CM\x00\x01") + segment("\xed", photoshop+odd+resource), caption.Keywords, "città|café"},
		{"\xff\xd8" + segment("\xed", photoshop+resource[:23]) + segment("\xed", photoshop+resource[23:]), caption.Keywords, "città|café"},
		{"\xff\xd8" + segment("\xed", "Adobe_CM\x00\x01") + segment("\xe1", "Exif\x00\x00"+exif("Jürgen")), caption.Artist, "Jürgen"},
		{png("tEXt", "Raw profile type iptc\x00"+profile("iptc", records)), caption.Keywords, "città|café"},
		{png("zTXt", "Raw profile type 8bim\x00\x00"+packed.String()), caption.Keywords, "città|café"},
		{png("iTXt", "Raw profile type APP1\x00\x00\x00\x00\x00"+profile("APP1", "Exif\x00\x00"+exif("Ann\tLee"))), caption.Artist, "Ann\tLee"},
		{exif("Ann Lee\x00left over"), caption.Artist, "Ann Lee"},
		{tagged("\x0e\x01", "At the beach\r\nwith (2) friends\x00"), caption.Description, "At the beach\r\nwith (2) friends"},
		{tagged("\x98\x82", "Ann Lee\x00Example Press\x00"), caption.Copyright, "Ann Lee\nExample Press"},
	} {
		if got := strings.Join(caption.Read([]byte(c.file))[c.field], "|"); got != c.want {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
		for end := range len(c.file) {
			check(t, []byte(c.file[:end]))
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
