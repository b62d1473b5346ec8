package tiff

import (
	"encoding/binary"
	"fmt"
	"io"

	"pupil/internal/base/plural"
)

// Values of the tags Compression and PhotometricInterpretation.
const (
	plain    = 1
	lzws     = 5
	jpegs    = 7
	deflate  = 8
	packBits = 32773
	deflates = 32946

	whiteIsZero = 0
	blackIsZero = 1
	rgb         = 2
	palette     = 3
	cmyk        = 5
	ycbcr       = 6
)

// maxBlocks is how many strips or tiles are looked at: the largest image has fewer, in tiles of 16 x 16 pixels and with four planes.
const maxBlocks = 1 << 22

// maxSamples is how many channels a pixel may have.
const maxSamples = 16

// decoder is the first image of a file.
type decoder struct {
	data  []byte
	order binary.ByteOrder

	width, height           int
	blockWidth, blockHeight int // of tiles, or of strips
	tiled, planar           bool
	bits, samples           int // of a sample; of a pixel
	kept                    int // samples of a pixel that are colours or alpha
	compression             uint32
	photometric, predictor  uint32
	fillOrder               uint32 // 2: the lowest bit of a byte comes first
	twoWays                 bool   // lines of Group 3 may continue the one above
	extra                   uint32 // of the first sample besides the colours: 1 alpha that is multiplied, 2 alpha
	offsets, counts         []uint32
	tables                  []byte // of JPEG
	format                  uint32 // of the samples: unsigned, signed or floating
	noData                  []byte // GDAL's value for missing data, as text

	pix    []uint8 // [height, width, kept]
	raster *Raster // is filled instead of pix; nil: it is not
}

// open reads the tags of the first image.
func open(data []byte) (*decoder, error) {
	if len(data) < 8 {
		return nil, io.ErrUnexpectedEOF
	}
	d := &decoder{data: data, order: binary.LittleEndian}
	if data[0] == 'M' {
		d.order = binary.BigEndian
	}
	at := uint64(d.order.Uint32(data[4:]))
	if at+2 > uint64(len(data)) {
		return nil, io.ErrUnexpectedEOF
	}
	tags := map[uint16][]byte{} // entries, whose values are read only when they are wanted: all may point to the whole file
	entries := data[at+2:]
	for range d.order.Uint16(data[at:]) {
		if len(entries) < 12 {
			return nil, io.ErrUnexpectedEOF
		}
		tag := d.order.Uint16(entries)
		if tag == 347 {
			d.tables, _ = d.field(entries, 1)
		} else if tag == 42113 {
			d.noData, _ = d.field(entries, 1)
		} else if _, size := d.numbers(entries); size > 0 {
			tags[tag] = entries
		}
		entries = entries[12:]
	}
	d.set(tags)
	return d, nil
}

// field returns the bytes of an entry whose values have some bytes each.
func (d *decoder) field(entry []byte, size uint64) ([]byte, bool) {
	n := size * uint64(d.order.Uint32(entry[4:]))
	if n <= 4 {
		return entry[8 : 8+n], true
	}
	at := uint64(d.order.Uint32(entry[8:]))
	if at+n > uint64(len(d.data)) {
		return nil, false
	}
	return d.data[at : at+n], true
}

// numbers returns the bytes of an entry of integers, and how many each has: 0 for any other entry.
func (d *decoder) numbers(entry []byte) (raw []byte, size int) {
	if entry == nil {
		return nil, 0
	}
	size = map[uint16]int{1: 1, 3: 2, 4: 4}[d.order.Uint16(entry[2:])]
	raw, ok := d.field(entry, uint64(size))
	if !ok {
		return nil, 0
	}
	return raw, size
}

// values returns up to most numbers of an entry.
func (d *decoder) values(entry []byte, most int) []uint32 {
	raw, size := d.numbers(entry)
	out := make([]uint32, min(len(raw)/max(size, 1), most))
	for i := range out {
		switch size {
		case 1:
			out[i] = uint32(raw[i])
		case 2:
			out[i] = uint32(d.order.Uint16(raw[2*i:]))
		case 4:
			out[i] = d.order.Uint32(raw[4*i:])
		}
	}
	return out
}

func (d *decoder) set(tags map[uint16][]byte) {
	all := func(tag uint16) []uint32 { return d.values(tags[tag], maxBlocks) }
	first := func(tag uint16, other uint32) uint32 {
		if v := d.values(tags[tag], 1); len(v) > 0 {
			return v[0]
		}
		return other
	}
	const most = 1 << 20 // what a side, or a number of samples, may be
	number := func(tag uint16, other uint32) int { return int(min(first(tag, other), most)) }
	d.width, d.height = number(256, 0), number(257, 0)
	d.bits, d.samples = number(258, 1), number(277, uint32(max(len(all(258)), 1)))
	d.compression, d.photometric = first(259, plain), first(262, blackIsZero)
	d.planar = first(284, 1) == 2 && d.samples > 1
	d.predictor, d.extra, d.format = first(317, 1), first(338, 0), first(339, unsigned)
	d.twoWays, d.fillOrder = first(292, 0)&1 != 0, first(266, 1)
	d.blockWidth, d.blockHeight, d.offsets, d.counts = d.width, min(number(278, most), d.height), all(273), all(279)
	if d.tiled = len(all(322)) > 0; d.tiled {
		d.blockWidth, d.blockHeight, d.offsets, d.counts = number(322, 0), number(323, 0), all(324), all(325)
	}
	switch d.photometric {
	case whiteIsZero, blackIsZero, palette:
		d.kept = 1
	case cmyk:
		d.kept = 4
	default:
		d.kept = 3
		if d.photometric == rgb && d.samples > 3 && (d.extra == 1 || d.extra == 2) {
			d.kept = 4
		}
	}
}

// check says why an image cannot be read.
func (d *decoder) check() error {
	const beyond = 1024 // pixels by which a tile may be larger than the image
	switch {
	case d.width < 1 || d.height < 1 || d.blockWidth < 1 || d.blockHeight < 1 || d.blockWidth > d.width+beyond || d.blockHeight > d.height+beyond:
		return errKind
	case d.bits != 8 && (d.bits != 16 && d.bits != 32 && d.bits != 64 || d.compression == jpegs):
		return fmt.Errorf("tiff: it has %d bits per sample, but only 8, 16, 32 and 64 are supported; save it as PNG", d.bits)
	case d.samples > maxSamples:
		return fmt.Errorf("tiff: it has %d channels, which are too many; save the three that matter as RGB", d.samples)
	case d.samples < d.kept:
		return fmt.Errorf("tiff: it has %s per pixel, but its colour space needs %d", plural.Count(d.samples, "sample"), d.kept)
	case d.photometric > rgb && d.photometric != cmyk && (d.photometric != ycbcr || d.compression != jpegs):
		return fmt.Errorf("tiff: photometric interpretation %d is not supported; save it as PNG", d.photometric)
	case d.predictor > 3 || d.predictor == 3 && d.format != floating:
		return fmt.Errorf("tiff: predictor %d is not supported; save it as PNG", d.predictor)
	}
	switch d.compression {
	case plain, lzws, jpegs, deflate, deflates, packBits:
		return nil
	}
	return fmt.Errorf("tiff: compression %d is not supported; save it as PNG", d.compression)
}
