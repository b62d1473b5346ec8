package heif

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
)

// properties are what a file says of its images (ISO/IEC 23008-12, 6.5).
type properties struct {
	width, height uint64 // of the largest
	alpha         bool   // one is the alpha channel of another
}

// alphaTypes are the names of an auxiliary image that is an alpha channel: in AVIF and all newer formats, and in HEIC. Depth and gain maps
// have others.
var alphaTypes = []string{"urn:mpeg:mpegB:cicp:systems:auxiliary:alpha", "urn:mpeg:hevc:2015:auxid:1"}

// describe reads the properties in the box meta/iprp/ipco. What is damaged is left to the converter.
func describe(file []byte) (p properties) {
	const full = 4 // bytes of version and flags, with which some boxes begin
	meta := box(file, "meta")
	for kind, content := range boxes(box(box(meta[min(full, len(meta)):], "iprp"), "ipco")) {
		switch {
		case kind == "ispe" && len(content) >= full+8:
			width, height := uint64(binary.BigEndian.Uint32(content[full:])), uint64(binary.BigEndian.Uint32(content[full+4:]))
			if width*height > p.width*p.height {
				p.width, p.height = width, height
			}
		case kind == "auxC" && len(content) >= full:
			name, _, _ := bytes.Cut(content[full:], []byte{0})
			p.alpha = p.alpha || slices.Contains(alphaTypes, string(name))
		}
	}
	return p
}

// box is the content of the first box of a kind, or nil if there is none.
func box(data []byte, kind string) []byte {
	for k, content := range boxes(data) {
		if k == kind {
			return content
		}
	}
	return nil
}

// boxes gives the kinds and contents of boxes that follow each other (ISO/IEC 14496-12, 4.2).
func boxes(data []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for len(data) >= 8 {
			size, header := uint64(binary.BigEndian.Uint32(data)), uint64(8)
			switch {
			case size == 0: // up to the end
				size = uint64(len(data))
			case size == 1 && len(data) >= 16:
				size, header = binary.BigEndian.Uint64(data[8:]), 16
			}
			if size < header || size > uint64(len(data)) || !yield(string(data[4:8]), data[header:size]) {
				return
			}
			data = data[size:]
		}
	}
}
