package jpeg

import "pupil/internal/kernel"

// DecodeReduced is Decode at a fraction of the size: factor is 2, 4 or 8, and the result has ceil(width / factor) x ceil(height /
// factor) pixels, each the mean of factor x factor of the file's. It needs memory for these, and for 16 rows of the file: so a
// photograph that would not fit into memory is made smaller while it is read.
func DecodeReduced(data []byte, factor int) (*Image, bool) {
	if factor != 2 && factor != 4 && factor != 8 || len(data) < 4 || data[0] != 0xff || data[1] != markerSOI {
		return nil, false
	}
	d := decoders.Get().(*decoder)
	defer decoders.Put(d)
	d.reset(data)
	defer d.reset(nil)
	if !d.header() {
		return nil, false
	}
	return d.reduced(factor)
}

func (d *decoder) reduced(factor int) (*Image, bool) {
	n := len(d.components)
	m := &Image{(d.width + factor - 1) / factor, (d.height + factor - 1) / factor, n, nil}
	m.Pix = make([]uint8, m.Width*m.Height*n)
	d.strip()
	rows := make([]uint8, 3*m.Width)
	units, y := 0, 0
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
		for row := 0; row < 8*d.v/factor && y < m.Height; row, y = row+1, y+1 {
			for i := range d.components {
				c := &d.components[i]
				c.means(rows[i*m.Width:][:m.Width], row, factor*c.h/d.h, factor*c.v/d.v, c.height-my*8*c.v)
			}
			dst := m.Pix[y*m.Width*n:][:m.Width*n]
			if n == 1 {
				copy(dst, rows)
				continue
			}
			kernel.FromYCbCr(dst, rows[:m.Width], rows[m.Width:2*m.Width], rows[2*m.Width:])
		}
	}
	marker, ok := d.bits.marker()
	return m, ok && marker == markerEOI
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
	switch above := c.pix[min(first*c.stride, len(c.pix)):]; { // the squares of a file that is halved, which are the most numerous
	case width == 1 && last-first == 1:
		x = copy(out, above[:c.width])
	case width == 2 && last-first == 2:
		for below := above[c.stride:]; x < min(len(out), c.width/2); x++ {
			out[x] = uint8((uint(above[2*x]) + uint(above[2*x+1]) + uint(below[2*x]) + uint(below[2*x+1]) + 2) / 4)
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
