package caption

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"encoding/hex"
	"io"
	"strings"
)

const exifPrefix, photoshopPrefix = "Exif\x00\x00", "Photoshop 3.0\x00"

// jpeg reads the segments before the pixels. Photoshop's resources may span several.
func (m *Metadata) jpeg(data []byte) {
	const app1, app13, startOfScan = 0xe1, 0xed, 0xda
	var resources, segment []byte
	for len(data) >= 4 && !(data[0] == 0xff && data[1] == startOfScan) {
		marker, length := data[1], int(binary.BigEndian.Uint16(data[2:]))
		if data[0] != 0xff || marker == 0xff || length < 2 { // fill or stray bytes
			data = data[1:]
			continue
		}
		segment, data = cut(data[4:], length-2)
		if exif, ok := bytes.CutPrefix(segment, []byte(exifPrefix)); ok && marker == app1 {
			m.exif(exif)
		} else if more, ok := bytes.CutPrefix(segment, []byte(photoshopPrefix)); ok && marker == app13 {
			resources = append(resources, more...)
		}
	}
	m.photoshop(resources)
}

// webp reads chunks: a type, a length, the data, and a byte if the length is odd.
func (m *Metadata) webp(data []byte) {
	for len(data) >= 8 {
		chunk, rest := cut(data[8:], binary.LittleEndian.Uint32(data[4:]))
		if string(data[:4]) == "EXIF" {
			m.exif(chunk)
		}
		data = from(rest, len(chunk)%2)
	}
}

// png reads chunks: a length, a type, the data and a checksum. Of each kind of text, it reads the first.
func (m *Metadata) png(data []byte) {
	readers := map[string]func(text []byte){
		"XML:com.adobe.xmp":     func(text []byte) { m.XMP = text },
		"Raw profile type xmp":  func(text []byte) { m.XMP = profile(text) },
		"Raw profile type exif": func(text []byte) { m.exif(profile(text)) },
		"Raw profile type APP1": func(text []byte) { m.exif(profile(text)) },
		"Raw profile type iptc": func(text []byte) { m.photoshop(profile(text)) },
		"Raw profile type 8bim": func(text []byte) { m.photoshop(profile(text)) },
	}
	for len(data) >= 8 {
		chunk, rest := cut(data[8:], binary.BigEndian.Uint32(data))
		switch kind := string(data[4:8]); kind {
		case "eXIf":
			m.exif(chunk)
		case "tEXt", "zTXt", "iTXt":
			if key, body, _ := bytes.Cut(chunk, []byte{0}); readers[string(key)] != nil {
				readers[string(key)](pngText(kind, body))
				delete(readers, string(key))
			}
		}
		data = from(rest, 4)
	}
}

// pngText returns the text of a chunk, given what follows its keyword.
func pngText(kind string, body []byte) []byte {
	const largest = 16 << 20
	compressed := kind == "zTXt" || kind == "iTXt" && bytes.HasPrefix(body, []byte{1})
	switch kind {
	case "zTXt":
		body = from(body, 1)
	case "iTXt": // two flags, a language and a translated keyword
		parts := bytes.SplitN(from(body, 2), []byte{0}, 3)
		body = parts[len(parts)-1]
	}
	if !compressed {
		return body
	}
	r, err := zlib.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil
	}
	text, _ := io.ReadAll(io.LimitReader(r, largest)) // what precedes any damage
	return text
}

// profile decodes ImageMagick's form of a block, which ExifTool and Exiv2 write too: lines with its name, its length, and its bytes in hexadecimal.
func profile(text []byte) []byte {
	lines := strings.SplitN(strings.TrimPrefix(string(text), "\n"), "\n", 3)
	data, _ := hex.DecodeString(strings.ReplaceAll(lines[len(lines)-1], "\n", "")) // what precedes any damage
	return data
}

// search finds EXIF by what precedes its TIFF header. HEIC and AVIF have the prefix of JPEG or an offset of 0, Fujifilm's RAF holds a JPEG, and Canon's
// CR3 has a box for each directory.
func (m *Metadata) search(file []byte) {
	for _, before := range []string{exifPrefix, "\x00\x00\x00\x00", "CMT1", "CMT2"} {
		for _, header := range []string{"II*\x00", "MM\x00*"} {
			if at := bytes.Index(file, []byte(before+header)); at >= 0 {
				m.exif(file[at+len(before):])
			}
		}
	}
}
