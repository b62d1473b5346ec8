package scene

import (
	"pupil/augment"
	"pupil/internal/data/target"
)

// tap is where one coordinate of a view lies in an image: between two offsets into its pixels.
type tap struct {
	first, second int
	share         int32 // of the second, in 256ths
	outside       bool
}

// taps returns those of the pixels from..to of a view's side, along an axis of an image with n pixels that are step values apart.
func taps(from, to, size int, scale, shift float64, n, step int) []tap {
	all := make([]tap, 0, to-from)
	for i := from; i < to; i++ {
		at := float64(scale*(float64(i)+0.5)/float64(size)) + shift
		first, second, share := between(at, n)
		all = append(all, tap{first * step, second * step, int32(float32(256 * share)), at < 0 || at >= 1})
	}
	return all
}

// paint fills an area of a square view with an image, by bilinear interpolation, and with a colour where it shows no part of that.
func paint(view *augment.Image, area target.Rect, img *augment.Image, t Transform, colour [3]uint8) {
	size, c := view.Width, view.Channels
	edge := func(i int) int { return int(float64(area[i]*float64(size)) + 0.5) }
	alongX := func(from, to int) []tap { return taps(from, to, size, t.Scale.X, t.Shift.X, img.Width, c) }
	alongY := func(from, to int) []tap { return taps(from, to, size, t.Scale.Y, t.Shift.Y, img.Height, img.Width*c) }
	if t.Swap {
		alongX, alongY = alongY, alongX
	}
	columns := alongX(edge(0), edge(2))
	for i, y := range alongY(edge(1), edge(3)) {
		row, upper, lower := view.Pix[((edge(1)+i)*size+edge(0))*c:], img.Pix[y.first:], img.Pix[y.second:]
		for j, x := range columns {
			pixel := row[j*c:][:c]
			if x.outside || y.outside {
				copy(pixel, colour[:])
				continue
			}
			for k := range pixel {
				above := blend(int32(upper[x.first+k]), int32(upper[x.second+k]), x.share)
				below := blend(int32(lower[x.first+k]), int32(lower[x.second+k]), x.share)
				pixel[k] = uint8((blend(above, below, y.share) + 1<<15) >> 16)
			}
		}
	}
}

// blend is 256 times the value between two others.
func blend(a, b, share int32) int32 { return a<<8 + share*(b-a) }

// halved returns the image with half as many pixels on each side.
func halved(img *augment.Image) *augment.Image {
	out := &augment.Image{Width: img.Width / 2, Height: img.Height / 2, Channels: img.Channels}
	out.Pix = make([]uint8, 0, out.Width*out.Height*out.Channels)
	c, row := img.Channels, img.Width*img.Channels
	for y := range out.Height {
		for x := range out.Width {
			p := img.Pix[2*y*row+2*x*c:]
			for k := range c {
				out.Pix = append(out.Pix, uint8((int(p[k])+int(p[c+k])+int(p[row+k])+int(p[row+c+k])+2)/4))
			}
		}
	}
	return out
}
