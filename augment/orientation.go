package augment

import (
	"bytes"
	"encoding/binary"
	"math"
)

// Orientation returns the EXIF orientation that Decode applies to an encoded image, from 1 (none) to 8. From 5 on, it swaps width and height.
func Orientation(data []byte) int {
	f, err := sniff(data)
	if err != nil {
		return 1
	}
	return f.orientation(data)
}

// orientation returns the EXIF orientation of a file, 1..8, and 1 when it has none that can be read. EXIF 2.32 is a
// TIFF directory; the orientation is its tag 0x0112. A TIFF file is one itself, the other formats carry one.
func (f format) orientation(data []byte) int { return exifOrientation(f.exif(data)) }

func (f format) exif(data []byte) []byte {
	switch f.name {
	case "JPEG":
		return jpegEXIF(data)
	case "PNG":
		return pngEXIF(data)
	case "WebP":
		return webpEXIF(data)
	case "TIFF":
		return data
	}
	return nil
}

// jpegEXIF is an APP1 segment before the pixels that starts with exifPrefix.
func jpegEXIF(jpeg []byte) []byte {
	for data := jpeg[2:]; len(data) >= 4 && data[0] == 0xff; {
		marker, length := data[1], int(binary.BigEndian.Uint16(data[2:]))
		switch {
		case marker == 0xff: // a fill byte
			data = data[1:]
			continue
		case marker == 0xda || length < 2 || 2+length > len(data): // pixels follow, or nothing whole
			return nil
		}
		if exif, ok := bytes.CutPrefix(data[4:2+length], exifPrefix); ok && marker == 0xe1 {
			return exif
		}
		data = data[2+length:]
	}
	return nil
}

var exifPrefix = []byte("Exif\x00\x00")

// pngEXIF is the chunk eXIf: length, type, data, checksum.
func pngEXIF(png []byte) []byte {
	for data := png[8:]; len(data) >= 12; {
		length := uint64(binary.BigEndian.Uint32(data))
		if length+12 > uint64(len(data)) {
			return nil
		}
		if string(data[4:8]) == "eXIf" {
			return data[8 : 8+length]
		}
		data = data[12+length:]
	}
	return nil
}

// webpEXIF is the chunk EXIF: type, length, data, a byte where the length is odd.
func webpEXIF(webp []byte) []byte {
	for data := webp[12:]; len(data) >= 8; {
		length := uint64(binary.LittleEndian.Uint32(data[4:]))
		if length+8 > uint64(len(data)) {
			return nil
		}
		if string(data[:4]) == "EXIF" {
			return bytes.TrimPrefix(data[8:8+length], exifPrefix)
		}
		data = data[min(8+length+length%2, uint64(len(data))):]
	}
	return nil
}

func exifOrientation(exif []byte) int {
	const tag, short = 0x0112, 3
	order, first := exifHeader(exif)
	if value := exifValue(exif, order, first, tag, short); value != nil {
		if v := order.Uint16(value); v >= 1 && v <= 8 {
			return int(v)
		}
	}
	return 1
}

// exifHeader returns the byte order, and the offset of the first directory.
func exifHeader(exif []byte) (order binary.ByteOrder, first uint32) {
	order = binary.LittleEndian
	if len(exif) < 8 {
		return order, math.MaxUint32
	}
	if exif[0] == 'M' {
		order = binary.BigEndian
	}
	return order, order.Uint32(exif[4:])
}

// exifValue returns the four bytes of a directory's entry that hold its value, or the offset of a longer one; nil: there is none of that tag and type.
func exifValue(exif []byte, order binary.ByteOrder, directory uint32, tag, kind uint16) []byte {
	if uint64(directory)+2 > uint64(len(exif)) {
		return nil
	}
	entries := exif[directory:][2:]
	for left := order.Uint16(exif[directory:]); left > 0 && len(entries) >= 12; left, entries = left-1, entries[12:] {
		if order.Uint16(entries) == tag && order.Uint16(entries[2:]) == kind {
			return entries[8:12]
		}
	}
	return nil
}

// upright returns the image as it is meant to be seen: mirrored and turned by an EXIF orientation of 1..8.
func (m *Image) upright(orientation int) *Image {
	if orientation == 1 {
		return m
	}
	out := &Image{m.Width, m.Height, m.Channels, make([]uint8, len(m.Pix))}
	if orientation >= 5 {
		out.Width, out.Height = m.Height, m.Width
	}
	at := func(x, y int) int {
		sx, sy := m.source(orientation, x, y)
		return (sy*m.Width + sx) * m.Channels
	}
	const strip = 64 // Each column of a turned image is a row of the stored one, and so many of these stay in the cache.
	for x := 0; x < out.Width; x += strip {
		for y := range out.Height {
			gather(out.Pix[(y*out.Width+x)*m.Channels:][:min(strip, out.Width-x)*m.Channels], m, at(x, y), at(1, 0)-at(0, 0))
		}
	}
	return out
}

// gather fills dst with the pixels of m that lie so many values apart, from the first on.
func gather(dst []uint8, m *Image, first, step int) {
	if m.Channels == 1 {
		for i := range dst {
			dst[i] = m.Pix[first+i*step]
		}
		return
	}
	for ; len(dst) >= 3; dst, first = dst[3:], first+step {
		*(*[3]uint8)(dst) = [3]uint8(m.Pix[first:])
	}
}

// source is the stored pixel that stands at (x, y) of the upright image.
func (m *Image) source(orientation, x, y int) (sx, sy int) {
	right, bottom := m.Width-1, m.Height-1
	switch orientation {
	case 2: // mirrored
		return right - x, y
	case 3: // upside down
		return right - x, bottom - y
	case 4: // upside down and mirrored
		return x, bottom - y
	case 5: // rows are columns
		return y, x
	case 6: // turned counterclockwise
		return y, bottom - x
	case 7: // rows are columns, upside down
		return right - y, bottom - x
	case 8: // turned clockwise
		return right - y, x
	}
	return x, y
}
