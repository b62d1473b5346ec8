package caption

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"encoding/hex"
	"io"
	"slices"
	"strings"
)

// This file finds the metadata that the library misses.

// iptcIn returns the records of IPTC in some bytes, or nil. They are bare, or one of Photoshop's resources, which a JPEG may spread over several segments.
func iptcIn(data []byte) []byte {
	const most, marker = 1 << 16, 0x1c // bytes that the library reads, and the start of a record
	if bytes.HasPrefix(data, []byte{marker}) {
		return data
	}
	_, rest, _ := bytes.Cut(data, []byte("8BIM\x04\x04"))
	segments := bytes.Split(rest[:min(len(rest), 2*most)], []byte("Photoshop 3.0\x00"))
	for i, s := range segments[:len(segments)-1] {
		if at := len(s) - 4; at >= 0 && string(s[at:at+2]) == "\xff\xed" {
			segments[i] = s[:at]
		}
	}
	if rest = slices.Concat(segments...); len(rest) == 0 {
		return nil
	}
	name := (int(rest[0]) + 2) &^ 1 // with its length and its padding
	if len(rest) < name+4 {
		return nil
	}
	records := rest[name+4:]
	return records[:min(uint32(len(records)), binary.BigEndian.Uint32(rest[name:]))]
}

// asTIFF wraps records of IPTC in a TIFF, as its only tag. They begin by declaring UTF-8, so that the library leaves their bytes as they are.
func asTIFF(records []byte) []byte {
	const header, inUTF8 = "MM\x00*\x00\x00\x00\x08\x00\x01\x83\xbb\x00\x07", "\x1c\x01\x5a\x00\x03\x1b%G"
	records = slices.Concat([]byte(inUTF8), records)
	records = records[:min(len(records), 1<<16)]
	return slices.Concat(binary.BigEndian.AppendUint32([]byte(header), uint32(len(records))), []byte("\x00\x00\x00\x1a\x00\x00\x00\x00"), records)
}

// XMP returns the packet that a PNG has in a text chunk, which may be compressed, or nil.
func XMP(file []byte) []byte { return profilesOf(file)["xmp"] }

// profilesOf returns the blocks of metadata in a PNG's text chunks, by their kinds in lower case: Adobe's xmp, and the raw profiles of ImageMagick and Exiv2.
func profilesOf(file []byte) map[string][]byte {
	const most = 8 // chunks that are unpacked
	profiles, left := map[string][]byte{}, most
	rest, isPNG := bytes.CutPrefix(file, []byte("\x89PNG\r\n\x1a\n"))
	for isPNG && left > 0 && len(rest) >= 12 && uint64(binary.BigEndian.Uint32(rest)) <= uint64(len(rest)-12) {
		kind, chunk := string(rest[4:8]), rest[8:][:binary.BigEndian.Uint32(rest)]
		rest = rest[12+len(chunk):]
		keyword, content, _ := bytes.Cut(chunk, []byte{0})
		if string(keyword) == "XML:com.adobe.xmp" {
			profiles["xmp"], left = chunkText(kind, content), left-1
		} else if name, ok := bytes.CutPrefix(keyword, []byte("Raw profile type ")); ok {
			words := bytes.Fields(chunkText(kind, content)) // its name, its length, and lines of hexadecimal digits
			profiles[strings.ToLower(string(name))], _ = hex.AppendDecode(nil, slices.Concat(words[min(2, len(words)):]...))
			left--
		}
	}
	return profiles
}

// chunkText returns the text that follows the keyword of a tEXt, zTXt or iTXt chunk, as far as it can be read.
func chunkText(kind string, content []byte) []byte {
	const largest = 16 << 20
	switch {
	case kind == "tEXt":
		return content
	case len(content) < 2:
		return nil
	case kind == "zTXt":
		content = content[1:]
	default:
		parts := bytes.SplitN(content[2:], []byte{0}, 3) // the language, the translated keyword and the text
		if content[0] == 0 {
			return parts[len(parts)-1]
		}
		content = parts[len(parts)-1]
	}
	r, err := zlib.NewReader(bytes.NewReader(content))
	if err != nil {
		return nil
	}
	text, _ := io.ReadAll(io.LimitReader(r, largest))
	return text
}
