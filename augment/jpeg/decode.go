package jpeg

import (
	"sync"

	"pupil/internal/kernel"
)

// Image is a decoded file: 8 bits a value, layout [Height, Width, Channels].
type Image struct {
	Width, Height int
	Channels      int // 1 grey, 3 RGB
	Pix           []uint8
}

// decoder is the state of one file.
type decoder struct {
	bits          // of the file; before the scan only data and pos count
	width, height int
	restart       int // minimum coded units between two restart markers; 0: there are none
	h, v          int // the largest sampling factors of the components
	across, down  int // minimum coded units, each of 8 h x 8 v pixels
	components    []component
	memory        [4]component
	several       bool // scans are expected, as DecodeScans reads them
	jfif          bool // there is a segment of JFIF's
	adobe         int  // what Adobe's segment says of the colours: 0 they are as they are, 1 YCbCr, 2 YCCK; or unmarked
	plain         bool // the colours are RGB or CMYK, not YCbCr or YCCK
	progressive   bool
	scanning      scan  // the one of several that is read
	quantized     uint8 // bit i: there is a quantization table i
	quantization  [4][64]int32
	latched       [4][64]int32       // of the components, as their first of several scans found them
	tables        [2][4]huffmanTable // DC, AC

	planes []uint8 // of all components
	rows   []uint8 // of the components, at full resolution
}

// unmarked says that there is no segment of Adobe's.
const unmarked = -1

var decoders = sync.Pool{New: func() any { return new(decoder) }}

// kept bounds the planes that a decoder keeps for the next file, in bytes.
const kept = 1 << 24

// Decode returns the pixels of a file, and false when it is damaged or of another kind than those this package reads:
// image/jpeg then reads it or says what is wrong. The caller has checked the size. data is not kept. It is safe for
// concurrent use.
func Decode(data []byte) (*Image, bool) {
	d := newDecoder(data)
	defer d.release()
	if !d.open() || !d.decode() {
		return nil, false
	}
	return d.image(), true
}

func newDecoder(data []byte) *decoder {
	d := decoders.Get().(*decoder)
	d.reset(data)
	return d
}

func (d *decoder) release() {
	d.reset(nil)
	decoders.Put(d)
}

// open reads the file up to its first scan.
func (d *decoder) open() bool {
	return len(d.data) >= 4 && d.data[0] == 0xff && d.data[1] == markerSOI && d.header()
}

func (d *decoder) reset(data []byte) {
	d.bits, d.components, d.restart, d.quantized = bits{data: data, pos: 2}, nil, 0, 0
	d.several, d.progressive, d.jfif, d.adobe, d.plain = false, false, false, unmarked, false
	for class := range d.tables {
		for i := range d.tables[class] {
			d.tables[class][i].built = false
		}
	}
	if cap(d.planes) > kept {
		d.planes = nil
		clear(d.memory[:]) // which points into them
	}
}

// allocate gives the components their planes.
func (d *decoder) allocate() {
	total := 0
	for _, c := range d.components {
		total += c.stride * d.down * c.v * 8
	}
	if cap(d.planes) < total {
		d.planes = make([]uint8, total)
	}
	planes := d.planes[:total]
	for i := range d.components {
		c := &d.components[i]
		n := c.stride * d.down * c.v * 8
		c.pix, planes = planes[:n], planes[n:]
	}
}

// decode reads the scan into the components' planes.
func (d *decoder) decode() bool {
	d.allocate()
	units := 0
	for my := range d.down {
		for mx := range d.across {
			if d.restart > 0 && units > 0 && units%d.restart == 0 && !d.restarted(units/d.restart-1) {
				return false
			}
			if !d.unit(mx, my) {
				return false
			}
			units++
		}
		if d.bits.overrun() {
			return false
		}
	}
	m, ok := d.bits.marker()
	return ok && m == markerEOI
}

// restarted goes over a restart marker; they are numbered modulo 8.
func (d *decoder) restarted(number int) bool {
	for i := range d.components {
		d.components[i].last = 0
	}
	m, ok := d.bits.marker()
	return ok && m == markerRST0+byte(number%(markerRST7-markerRST0+1))
}

// unit reads a minimum coded unit: the blocks of all components at one place.
func (d *decoder) unit(mx, my int) bool {
	var coefficients [64]int32
	for i := range d.components {
		c := &d.components[i]
		for y := range c.v {
			for x := range c.h {
				last, ok := d.block(c, &coefficients)
				if !ok {
					return false
				}
				c.write(mx*c.h+x, my*c.v+y, last, &coefficients)
			}
		}
	}
	return true
}

// write makes the samples of the block at (x, y) of its coefficients, which are 0 afterwards. last is block's.
func (c *component) write(x, y, last int, coefficients *[64]int32) {
	dst := c.pix[y*8*c.stride+x*8:]
	if last == 0 {
		flat(coefficients[0], dst, c.stride)
		coefficients[0] = 0
		return
	}
	kernel.InverseDCT(coefficients, dst, c.stride)
	clear(coefficients[:])
}

// image puts the planes together.
func (d *decoder) image() *Image {
	n := min(len(d.components), 3)
	m := &Image{d.width, d.height, n, make([]uint8, d.width*d.height*n)}
	for y := range d.height {
		d.pixels(m.Pix[y*d.width*n:][:d.width*n], y)
	}
	return m
}

// pixels writes row y of the image. A grey image gets as many channels as dst has room for.
func (d *decoder) pixels(dst []uint8, y int) {
	var rows [4][]uint8
	spare := d.spareRows()
	for i := range d.components {
		rows[i] = d.row(&d.components[i], y, spare[i*d.width:][:d.width])
	}
	switch {
	case len(dst) == d.width:
		copy(dst, rows[0])
	case len(d.components) == 1:
		join(dst, rows[0], rows[0], rows[0])
	case d.plain:
		join(dst, rows[0], rows[1], rows[2])
	default:
		kernel.FromYCbCr(dst, rows[0], rows[1], rows[2])
	}
	if len(d.components) == 4 {
		ink(dst, rows[3], !d.plain)
	}
}

// spareRows has room for a row of each component.
func (d *decoder) spareRows() []uint8 {
	if len(d.rows) < 4*d.width {
		d.rows = make([]uint8, 4*d.width)
	}
	return d.rows
}
