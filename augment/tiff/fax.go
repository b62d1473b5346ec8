package tiff

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"io"
	"math/bits"

	"golang.org/x/image/ccitt"
)

// Compressions of fax machines. Group 3 ends each line with eleven zeros and a one (ITU-T T.4).
const (
	group3 = 3
	group4 = 4
)

var errLines = errors.New("tiff: two-dimensional Group 3 fax compression is not supported; save it as Group 4 or PNG")

// Negative says whether Decode gives the negative of a file: that of a fax whose zeros are black.
func Negative(data []byte) bool {
	d, err := open(data)
	return err == nil && (d.compression == group3 || d.compression == group4) && d.bits == 1 && d.photometric == blackIsZero
}

// lines decodes a fax line by line. The library takes those for damaged that programs have filled with zeros up to a byte.
func (d *decoder) lines() (image.Image, error) {
	m, y := image.NewGray(image.Rect(0, 0, d.width, d.height)), 0
	for i := range min(len(d.offsets), len(d.counts)) {
		from, size := uint64(d.offsets[i]), uint64(d.counts[i])
		if from+size > uint64(len(d.data)) {
			return nil, io.ErrUnexpectedEOF
		}
		for _, line := range d.split(d.data[from : from+size]) {
			if y == d.height {
				break
			}
			row := make([]byte, (d.width+7)/8)
			r := ccitt.NewReader(bytes.NewReader(line), ccitt.MSB, ccitt.Group3, d.width, 1, nil)
			if _, err := io.ReadFull(r, row); err != nil {
				return nil, fmt.Errorf("tiff: line %d: %w", y, err)
			}
			for x := range d.width {
				m.Pix[y*m.Stride+x] = 255 * (row[x/8] >> (7 - x%8) & 1)
			}
			y++
		}
	}
	if y < d.height {
		return nil, io.ErrUnexpectedEOF
	}
	return m, nil
}

// split cuts a strip at the ends of lines. Each line begins with one, and has the highest bit of a byte first.
func (d *decoder) split(strip []byte) [][]byte {
	const end = 11
	var lines [][]byte
	var line []byte
	used, zeros := 0, 0 // bits of the line, and those at its end that are 0
	put := func(bit byte) {
		if used%8 == 0 {
			line = append(line, 0)
		}
		line[used/8] |= bit << (7 - used%8)
		used++
	}
	for _, b := range strip {
		if d.fillOrder == 2 {
			b = bits.Reverse8(b)
		}
		for i := range 8 {
			bit := b >> (7 - i) & 1
			if bit == 0 || zeros < end {
				put(bit)
				zeros = (zeros + 1) * int(1-bit)
				continue
			}
			if used-zeros > end+1 {
				lines = append(lines, line)
			}
			line, used, zeros = nil, 0, 0
			for range end {
				put(0)
			}
			put(1)
		}
	}
	if used-zeros > end+1 {
		lines = append(lines, line)
	}
	return lines
}
