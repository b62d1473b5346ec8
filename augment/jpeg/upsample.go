package jpeg

import (
	"image"

	"pupil/internal/kernel"
)

// The chroma of half resolution is interpolated as libjpeg does it by default: each sample lies between the pixels that
// it stands for, and a pixel takes 3/4 of the nearer and 1/4 of the farther sample, in each direction. Halves are
// rounded up and down in turn. Beyond the border is the border. Planes less than 3 samples wide are repeated instead, and so are those of a
// third or a quarter of the resolution.

// row returns row y of the component at the image's full resolution. It is in out [width of the image] unless the plane has it.
func (d *decoder) row(c *component, y int, out []uint8) []uint8 {
	h, v := d.h/c.h, d.v/c.v
	near := c.line(y / v)
	if h == 1 && v == 1 {
		return near
	}
	if h > 2 || v > 2 || h == 2 && c.width < 3 {
		for x := range out {
			out[x] = near[x/h]
		}
		return out
	}
	if v == 1 {
		across(out, near)
		return out
	}
	far := c.line(max(0, min(y/2-1+2*(y%2), c.height-1)))
	if h == 2 {
		both(out, near, far)
		return out
	}
	for x, v := range near[:len(out)] {
		out[x] = uint8((3*uint32(v) + uint32(far[x]) + 1 + uint32(y%2)) >> 2)
	}
	return out
}

// line is a row of the component's plane.
func (c *component) line(y int) []uint8 { return c.pix[y*c.stride:][:c.width] }

// across doubles a row. The image's width may be odd: then the last pixel has no partner.
func across(out, near []uint8) {
	last := uint32(near[0])
	this := last
	for i := range near {
		next := this
		if i+1 < len(near) {
			next = uint32(near[i+1])
		}
		left, right := uint8((3*this+last+1)>>2), uint8((3*this+next+2)>>2)
		if len(out) < 2 {
			if len(out) == 1 {
				out[0] = left
			}
			return
		}
		out[0], out[1] = left, right
		out, last, this = out[2:], this, next
	}
}

// both doubles a row whose other rows are doubled as well: near is the nearer and far the farther row.
func both(out, near, far []uint8) {
	last := len(near) - 1
	out[0] = uint8((4*(3*uint32(near[0])+uint32(far[0])) + 8) >> 4)
	kernel.DoubleChroma(out[1:], near, far)
	if len(out) > 2*last+1 {
		out[2*last+1] = uint8((4*(3*uint32(near[last])+uint32(far[last])) + 7) >> 4)
	}
}

// Rows is for what image/jpeg has decoded: a function that writes row y to dst [width, 3] with the chroma interpolated, in order or not;
// nil for an image whose chroma has not half the height or width. It is not safe for concurrent use.
func Rows(m *image.YCbCr) func(dst []uint8, y int) {
	d := &decoder{width: m.Rect.Dx(), height: m.Rect.Dy(), h: 1, v: 1}
	switch m.SubsampleRatio {
	case image.YCbCrSubsampleRatio420:
		d.h, d.v = 2, 2
	case image.YCbCrSubsampleRatio422:
		d.h = 2
	case image.YCbCrSubsampleRatio440:
		d.v = 2
	default:
		return nil
	}
	plane := func(pix []uint8) *component {
		return &component{h: 1, v: 1, width: (d.width + d.h - 1) / d.h, height: (d.height + d.v - 1) / d.v, stride: m.CStride, pix: pix}
	}
	cb, cr := plane(m.Cb), plane(m.Cr)
	rows := make([]uint8, 2*d.width)
	return func(dst []uint8, y int) {
		y -= m.Rect.Min.Y
		kernel.FromYCbCr(dst, m.Y[y*m.YStride:][:d.width], d.row(cb, y, rows[:d.width]), d.row(cr, y, rows[d.width:]))
	}
}
