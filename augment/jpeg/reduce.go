package jpeg

import (
	"encoding/binary"

	"pupil/internal/kernel"
)

// DecodeReduced is Decode at a fraction of the size: factor is 2, 4 or 8, and the result has ceil(width / factor) x ceil(height /
// factor) pixels, each the mean of factor x factor of the file's. It needs memory for these, and for 16 rows of the file: so a
// photograph that would not fit into memory is made smaller while it is read.
func DecodeReduced(data []byte, factor int) (*Image, bool) {
	d := newDecoder(data)
	defer d.release()
	if factor != 2 && factor != 4 && factor != 8 || !d.open() {
		return nil, false
	}
	return d.reduced(factor)
}

// DecodeSizes reads a file once, and returns what DecodeReduced gives for each factor, or Decode for the factor 1. It also passes each row of the whole
// image to a function, in RGB. That function must not keep the row.
func DecodeSizes(data []byte, row func(rgb []uint8), factors ...int) (all []*Image, ok bool) {
	d := newDecoder(data)
	defer d.release()
	if !d.open() || !d.decode() {
		return nil, false
	}
	for _, factor := range factors {
		switch factor {
		case 1:
			all = append(all, d.image())
		case 2, 4, 8:
			m := d.newReduced(factor)
			d.reduce(m, factor, 0, d.down)
			all = append(all, m)
		default:
			return nil, false
		}
	}
	rgb := make([]uint8, 3*d.width)
	for y := range d.height {
		d.pixels(rgb, y)
		row(rgb)
	}
	return all, true
}

func (d *decoder) reduced(factor int) (*Image, bool) {
	m := d.newReduced(factor)
	d.strip()
	units := 0
	for my := range d.down {
		for mx := range d.across {
			if d.restart > 0 && units > 0 && units%d.restart == 0 && !d.restarted(units/d.restart-1) || !d.unit(mx, 0) {
				return nil, false
			}
			units++
		}
		if d.bits.overrun() {
			return nil, false
		}
		d.reduce(m, factor, my, 1)
	}
	marker, ok := d.bits.marker()
	return m, ok && marker == markerEOI
}

func (d *decoder) newReduced(factor int) *Image {
	width, height, n := (d.width+factor-1)/factor, (d.height+factor-1)/factor, len(d.components)
	return &Image{width, height, n, make([]uint8, width*height*n)}
}

// reduce fills in the part of m that the planes hold: so many rows of minimum coded units, from the first on.
func (d *decoder) reduce(m *Image, factor, first, units int) {
	spare, each := d.spareRows(), 8*d.v/factor
	for y := first * each; y < min((first+units)*each, m.Height); y++ {
		var rows [3][]uint8
		for i := range d.components {
			c := &d.components[i]
			rows[i] = spare[i*m.Width:][:m.Width]
			c.means(rows[i], y-first*each, factor*c.h/d.h, factor*c.v/d.v, c.height-first*8*c.v)
		}
		m.putRow(y, rows)
	}
}

// putRow writes a row of grey, or of Y, Cb and Cr.
func (m *Image) putRow(y int, rows [3][]uint8) {
	if dst := m.Pix[y*m.Width*m.Channels:][:m.Width*m.Channels]; m.Channels == 1 {
		copy(dst, rows[0])
	} else {
		kernel.FromYCbCr(dst, rows[0], rows[1], rows[2])
	}
}

// strip gives the components planes for one row of minimum coded units.
func (d *decoder) strip() {
	for i := range d.components {
		c := &d.components[i]
		c.pix = make([]uint8, c.stride*c.v*8)
	}
}

// means writes a row of rounded means of squares of width x height samples. left are the component's rows from the strip's first on: what
// lies beyond its borders does not count.
func (c *component) means(out []uint8, row, width, height, left int) {
	first := row * height
	last := min(first+height, left)
	x := 0
	switch above := c.pix[min(first*c.stride, len(c.pix)):]; { // the most numerous squares, eight samples at a time
	case width == 1 && last-first == 1:
		x = copy(out, above[:c.width])
	case width == 2 && last-first == 2:
		for ; 2*x+8 <= c.width; x += 4 {
			sums := (pairs(above[2*x:]) + pairs(above[2*x+c.stride:]) + 0x0002_0002_0002_0002) >> 2
			out[x], out[x+1], out[x+2], out[x+3] = uint8(sums), uint8(sums>>16), uint8(sums>>32), uint8(sums>>48)
		}
	case width == 4 && last-first == 4:
		for ; 4*x+8 <= c.width; x += 2 {
			sums := pairs(above[4*x:]) + pairs(above[4*x+c.stride:]) + pairs(above[4*x+2*c.stride:]) + pairs(above[4*x+3*c.stride:])
			sums = (sums + sums>>16 + 0x0000_0008_0000_0008) >> 4
			out[x], out[x+1] = uint8(sums), uint8(sums>>32)
		}
	}
	for ; x < len(out); x++ {
		from, to := x*width, min((x+1)*width, c.width)
		sum, n := 0, (to-from)*(last-first)
		for y := first; y < last; y++ {
			for _, v := range c.pix[y*c.stride+from : y*c.stride+to] {
				sum += int(v)
			}
		}
		out[x] = uint8((sum + n/2) / max(n, 1))
	}
}

// pairs adds up eight samples two by two, into four numbers of 16 bits.
func pairs(samples []uint8) uint64 {
	const even = 0x00ff_00ff_00ff_00ff
	v := binary.LittleEndian.Uint64(samples)
	return v&even + v>>8&even
}
