package jpeg

import "slices"

// MaxScans is how many scans a file may have. Programs write some ten; more cost time without bringing anything.
const MaxScans = 100

// scan is one of several: which coefficients it has of which components (B.2.3).
type scan struct {
	parts       [4]*component
	n           int // of parts
	first, last int // coefficients, in the zigzag order
	high, low   int // successive approximation: the lowest bit that earlier scans had, 0 for none, and that this one has
	skip        int // blocks that come without any coefficient that was 0 before
}

// DecodeScans is Decode for files whose coefficients come in several scans: progressive ones, and sequential ones with a scan
// for each component. The pixels are those of the same coefficients in one scan. It also reads the colours and resolutions that Decode
// leaves: RGB, CMYK and YCCK, the latter two as the RGB that PIL makes of them.
func DecodeScans(data []byte) (*Image, bool) {
	d := newDecoder(data)
	defer d.release()
	defer clear(d.memory[:]) // The pool must not keep the blocks.
	if !d.scans(d.scanData) {
		return nil, false
	}
	return d.together(), true
}

// scans reads a whole file, and leaves the data of each scan to a function. It reports whether that has brought every component.
func (d *decoder) scans(data func() bool) bool {
	d.several = true
	ok := d.open()
	for range MaxScans {
		if !ok || !data() {
			return false
		}
		next := d.bits
		if m, ok := next.marker(); ok && m == markerEOI {
			return !slices.ContainsFunc(d.components, func(c component) bool { return !c.scanned })
		}
		ok = d.header()
	}
	return false
}

// oneOfSeveral reads the header of a scan.
func (d *decoder) oneOfSeveral(segment []byte) bool {
	n := len(segment)/2 - 2
	if n < 1 || n > len(d.components) || len(segment) != 4+2*n || int(segment[0]) != n {
		return false
	}
	end := segment[1+2*n:]
	s := &d.scanning
	*s = scan{n: n, first: int(end[0]), last: int(end[1]), high: int(end[2] >> 4), low: int(end[2] & 15)}
	if !d.possible(s) {
		return false
	}
	for i := range n {
		p := segment[1+2*i:]
		at := slices.IndexFunc(d.components, func(c component) bool { return c.id == p[0] })
		if at < 0 || p[1]>>4 > 3 || p[1]&15 > 3 || slices.Contains(s.parts[:i], &d.components[at]) {
			return false
		}
		c := &d.components[at]
		if !d.begin(c, at) {
			return false
		}
		c.dc, c.ac, c.last = &d.tables[0][p[1]>>4], &d.tables[1][p[1]&15], 0
		if s.first == 0 && s.high == 0 && !c.dc.built || s.last > 0 && !c.ac.built {
			return false
		}
		s.parts[i] = c
		c.scanned = c.scanned || s.first == 0
	}
	return true
}

// possible checks what a scan may have of the coefficients (G.1.1.1).
func (d *decoder) possible(s *scan) bool {
	if !d.progressive {
		return s.first == 0 && s.last == 63 && s.high == 0 && s.low == 0
	}
	if s.low > 13 || s.high != 0 && s.high != s.low+1 {
		return false
	}
	if s.first == 0 {
		return s.last == 0
	}
	return s.n == 1 && s.first <= s.last && s.last <= 63
}

// begin prepares a component for its first scan, whose quantization table counts for all.
func (d *decoder) begin(c *component, at int) bool {
	if c.pix == nil && c.blocks == nil {
		d.plain = !d.ycc()
		if d.progressive {
			for i := range d.components {
				o := &d.components[i]
				o.blocks = make([]block, o.stride/8*d.down*o.v)
			}
		} else {
			d.allocate()
		}
	}
	for id := range d.quantization {
		if c.quantization == &d.quantization[id] {
			if d.quantized&(1<<id) == 0 {
				return false
			}
			d.latched[at] = d.quantization[id]
			c.quantization = &d.latched[at]
			return true
		}
	}
	return d.progressive // a sequential component has one scan
}

// scanData reads the data of a scan. One of a single component has its blocks row by row, others minimum coded units (A.2).
func (d *decoder) scanData() bool {
	s := &d.scanning
	across, down := d.across, d.down
	if s.n == 1 {
		across, down = (s.parts[0].width+7)/8, (s.parts[0].height+7)/8
	}
	var coefficients [64]int32
	units := 0
	for my := range down {
		for mx := range across {
			if d.restart > 0 && units > 0 && units%d.restart == 0 {
				if !d.restarted(units/d.restart - 1) {
					return false
				}
				s.skip = 0
			}
			for _, c := range s.parts[:s.n] {
				h, v := c.h, c.v
				if s.n == 1 {
					h, v = 1, 1
				}
				for i := range h * v {
					if !d.part(c, mx*h+i%h, my*v+i/h, &coefficients) {
						return false
					}
				}
			}
			units++
		}
		if d.bits.overrun() {
			return false
		}
	}
	return d.bits.align()
}

// part reads what the scan has of the block at (x, y).
func (d *decoder) part(c *component, x, y int, coefficients *[64]int32) bool {
	if d.progressive {
		return d.progress(c, &c.blocks[y*(c.stride/8)+x])
	}
	last, ok := d.block(c, coefficients)
	if ok {
		c.write(x, y, last, coefficients)
	}
	return ok
}

// together makes the image when all scans were read.
func (d *decoder) together() *Image {
	if d.progressive {
		d.allocate()
		var coefficients [64]int32
		for i := range d.components {
			c := &d.components[i]
			for y := range (c.height + 7) / 8 {
				for x := range (c.width + 7) / 8 {
					last := c.blocks[y*(c.stride/8)+x].dequantize(c.quantization, &coefficients)
					c.write(x, y, last, &coefficients)
				}
			}
		}
	}
	return d.image()
}
