// Package png reads the usual PNG files in a third of the time of image/png: those with 8 bits of grey, RGB or RGBA, not interlaced. Other kinds and damaged files
// are left to image/png. The format is that of the W3C's third edition, and sections in comments are its own.
package png

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	stdpng "image/png"
	"io"

	"github.com/klauspost/compress/zlib"
)

// The places of the bit depth, the colour type and the interlace method in a file, and of the chunk that follows its header.
const depthAt, colourAt, interlaceAt, headerEnd = 24, 25, 28, 33

// channelsOf has the colour types that are read (11.2.1).
var channelsOf = map[byte]int{0: 1, 2: 3, 6: 4}

// Pixels returns the values of a file row by row, and how many channels they have, or nil if it leaves the file to image/png. The caller has checked the size.
func Pixels(data []byte) (pix []byte, channels int) {
	c, err := stdpng.DecodeConfig(bytes.NewReader(data))
	if err != nil || string(data[12:16]) != "IHDR" || data[depthAt] != 8 || data[interlaceAt] != 0 || channelsOf[data[colourAt]] == 0 {
		return nil, 0
	}
	channels, compressed := channelsOf[data[colourAt]], bytes.NewBuffer(imageData(data[headerEnd:]))
	rows, err := zlib.NewReader(compressed)
	if err != nil {
		return nil, 0
	}
	width := c.Width * channels
	pix = make([]byte, width*c.Height)
	above, filter := make([]byte, width), make([]byte, 1)
	for y := range c.Height {
		row := pix[y*width:][:width]
		_, errFilter := io.ReadFull(rows, filter)
		if _, err := io.ReadFull(rows, row); err != nil || errFilter != nil || !unfilter(filter[0], row, above, channels) {
			return nil, 0
		}
		above = row
	}
	if _, err := io.ReadFull(rows, filter); err != io.EOF || compressed.Len() > 0 { // The end has the checksum.
		return nil, 0
	}
	return pix, channels
}

// imageData joins the IDAT chunks (5.3). It returns nil if a chunk is damaged or out of order, or if one has a palette or makes a colour transparent.
func imageData(chunks []byte) []byte {
	joined, interrupted := make([]byte, 0, len(chunks)), false
	for len(chunks) >= 12 {
		length := uint64(binary.BigEndian.Uint32(chunks))
		if length+12 > uint64(len(chunks)) || crc32.ChecksumIEEE(chunks[4:8+length]) != binary.BigEndian.Uint32(chunks[8+length:]) {
			return nil
		}
		switch kind := string(chunks[4:8]); {
		case kind == "IEND" && length == 0:
			return joined
		case kind == "IDAT" && length > 0 && !interrupted:
			joined = append(joined, chunks[8:8+length]...)
		case kind == "IHDR" || kind == "PLTE" || kind == "tRNS" || kind == "IDAT" || kind == "IEND":
			return nil
		default:
			interrupted = len(joined) > 0
		}
		chunks = chunks[12+length:]
	}
	return nil
}

// unfilter adds to each value of a row what its filter predicts from the values to the left and above (9.2). It reports whether there is such a filter.
func unfilter(filter byte, row, above []byte, channels int) bool {
	const none, sub, up, average, paeth = 0, 1, 2, 3, 4
	rest := row[channels:]
	left, upper, upperLeft := row[:len(rest)], above[channels:][:len(rest)], above[:len(rest)]
	switch filter {
	case none:
	case sub:
		for i := range rest {
			rest[i] += left[i]
		}
	case up:
		for i, v := range above[:len(row)] {
			row[i] += v
		}
	case average:
		for i := range channels {
			row[i] += above[i] / 2
		}
		for i := range rest {
			rest[i] += byte((int(left[i]) + int(upper[i])) / 2)
		}
	case paeth:
		for i := range channels {
			row[i] += above[i]
		}
		for i := range rest {
			rest[i] += nearest(int(left[i]), int(upper[i]), int(upperLeft[i]))
		}
	default:
		return false
	}
	return true
}

// nearest is Paeth's predictor: that of a, b and c which is nearest to a + b - c (9.4). In this form, which is Fabian Giesen's, it compiles without branches.
func nearest(a, b, c int) byte {
	low, high, threshold := min(a, b), max(a, b), 3*c-a-b
	if high <= threshold {
		c = low
	}
	if threshold <= low {
		c = high
	}
	return byte(c)
}
