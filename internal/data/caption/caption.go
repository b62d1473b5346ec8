// Package caption reads what people have written about a photo into its IPTC and EXIF metadata: keywords, a caption, credits and a rating.
//
// It reads JPEG, PNG, WebP, TIFF, HEIC, AVIF and cameras' raw files, and takes from a damaged block what precedes the damage. Text may be UTF-8 or
// Windows-1252 whatever the file declares, since programs have written both.
package caption

import (
	"bytes"
	"strconv"
	"strings"

	"pupil/internal/base/charset"
)

// Field is a piece of text by its number: an IPTC dataset of record 2 (IIM 4.2), or above 255 an EXIF tag (CIPA DC-008).
type Field uint16

// The fields of IPTC.
const (
	ObjectName   Field = 5
	Keywords     Field = 25
	Instructions Field = 40
	Byline       Field = 80
	City         Field = 90
	Sublocation  Field = 92
	State        Field = 95
	Country      Field = 101
	Headline     Field = 105
	Credit       Field = 110
	Source       Field = 115
	Notice       Field = 116 // of copyright
	Contact      Field = 118
	Abstract     Field = 120 // the caption
	Writer       Field = 122 // of the caption
)

// The fields of EXIF.
const (
	Description Field = 0x010e
	Artist      Field = 0x013b
	Rating      Field = 0x4746 // in stars
	Copyright   Field = 0x8298
	Comment     Field = 0x9286
	Owner       Field = 0xa430 // of the camera
)

// Metadata are those of a photo.
type Metadata struct {
	Fields map[Field][]string // none is blank
	XMP    []byte             // the packet, where a search of the file's bytes would miss it

	blocks  int // of EXIF so far
	hasIPTC bool
}

// mostBlocks bounds the work on a file with ever more blocks of EXIF.
const mostBlocks = 8

// Read returns the metadata in a file's bytes, or in the first megabyte of a raw file.
func Read(file []byte) Metadata {
	m := Metadata{Fields: map[Field][]string{}}
	switch has := func(prefix string) bool { return bytes.HasPrefix(file, []byte(prefix)) }; {
	case has("\xff\xd8"):
		m.jpeg(file[2:])
	case has("\x89PNG\r\n\x1a\n"):
		m.png(file[8:])
	case has("RIFF"):
		m.webp(from(file, 12))
	case has("II"), has("MM"):
		m.exif(file)
	default:
		m.search(file)
	}
	return m
}

func (m *Metadata) add(f Field, text []byte) {
	text, _, _ = bytes.Cut(text, []byte{0})
	if s := strings.TrimSpace(string(charset.UTF8(text))); s != "" {
		m.Fields[f] = append(m.Fields[f], s)
	}
}

// set is add for a field with one value, which is the first that is found.
func (m *Metadata) set(f Field, text []byte) {
	if m.Fields[f] == nil {
		m.add(f, text)
	}
}

func (m *Metadata) rate(stars int) {
	if stars <= 5 {
		m.set(Rating, []byte(strconv.Itoa(stars)))
	}
}

// from returns what follows an offset, which may lie past the end.
func from[N uint32 | int](data []byte, offset N) []byte {
	return data[min(uint64(offset), uint64(len(data))):]
}

// cut splits data at an offset, which may lie past the end.
func cut[N uint32 | uint64 | int](data []byte, offset N) (before, after []byte) {
	at := min(uint64(offset), uint64(len(data)))
	return data[:at], data[at:]
}
