package face

import (
	"image"

	"pupil/augment"
)

// level is an image, made smaller by a power of two.
type level struct {
	*augment.Image
	factor      int
	first, last bool // of its pyramid
}

// pixels is how many the network has to see.
func (l level) pixels() int { return roundUp(l.Width) * roundUp(l.Height) }

// pyramid halves an image until no face in it can be too large for the network.
func pyramid(img *augment.Image) (levels []level) {
	const narrow = 384 // a face that fills this width is about the largest
	for l := (level{Image: img, factor: 1}); min(l.Width, l.Height) >= smallest; l = (level{Image: halved(l.Image), factor: 2 * l.factor}) {
		if l.pixels() > finest {
			continue
		}
		l.first, l.last = len(levels) == 0, min(l.Width, l.Height) <= narrow
		if levels = append(levels, l); l.last {
			break
		}
	}
	return levels
}

// halved has the mean of each 2 x 2 pixels.
func halved(img *augment.Image) *augment.Image {
	c, stride := img.Channels, img.Width*img.Channels
	out := &augment.Image{Width: img.Width / 2, Height: img.Height / 2, Channels: c}
	out.Pix = make([]uint8, out.Width*out.Height*c)
	for y := range out.Height {
		to, upper, lower := out.Pix[y*out.Width*c:], img.Pix[2*y*stride:], img.Pix[(2*y+1)*stride:]
		for x := 0; x < out.Width*c; x += c {
			for k := range c {
				i := 2*x + k
				to[x+k] = uint8((int(upper[i]) + int(upper[i+c]) + int(lower[i]) + int(lower[i+c]) + 2) >> 2)
			}
		}
	}
	return out
}

// view is an image after some clockwise quarter turns.
type view struct {
	img      *augment.Image
	quarters int
}

func (v view) size() (width, height int) {
	if v.quarters%2 == 1 {
		return v.img.Height, v.img.Width
	}
	return v.img.Width, v.img.Height
}

// back takes a place in the view to the image.
func (v view) back(x, y float64) (float64, float64) {
	w, h := float64(v.img.Width), float64(v.img.Height)
	switch v.quarters {
	case 1:
		return y, h - x
	case 2:
		return w - x, h - y
	case 3:
		return w - y, x
	}
	return x, y
}

// fill writes a part of the view as YuNet takes it: [rows, columns, 3], blue first, from 0 to 255, and black beyond the image.
func (v view) fill(to []float32, r image.Rectangle) {
	img, c := v.img, v.img.Channels
	index := func(x, y int) int {
		column, row := v.back(float64(x)+0.5, float64(y)+0.5)
		return (int(row)*img.Width + int(column)) * c
	}
	width, height := v.size()
	step, green, blue := index(1, 0)-index(0, 0), c/3, c-1
	clear(to)
	for y := r.Min.Y; y < min(r.Max.Y, height); y++ {
		row, at := to[(y-r.Min.Y)*r.Dx()*3:][:(min(r.Max.X, width)-r.Min.X)*3], index(r.Min.X, y)
		for ; len(row) >= 3; row, at = row[3:], at+step {
			row[0], row[1], row[2] = float32(img.Pix[at+blue]), float32(img.Pix[at+green]), float32(img.Pix[at])
		}
	}
}

// Tiles bound the network's memory. Their sides and places are multiples of the coarsest stride.
const (
	tileSide = 1024
	tileLap  = 192 // pixels that neighbours share
)

// tile is a part of a view that the network sees at once.
type tile struct {
	image.Rectangle
	cut [4]bool // which of its left, top, right and bottom have a neighbour
}

// tiles cover the view. All have one size.
func (v view) tiles() (all []tile) {
	width, height := v.size()
	columns, wide := divide(width)
	rows, high := divide(height)
	for row := range rows {
		for column := range columns {
			x, y := column*(wide-tileLap), row*(high-tileLap)
			all = append(all, tile{image.Rect(x, y, x+wide, y+high), [4]bool{column > 0, row > 0, column < columns-1, row < rows-1}})
		}
	}
	return all
}

// divide returns how many tiles cover a length, and their side.
func divide(length int) (n, side int) {
	n = max(1, (length-tileLap+tileSide-tileLap-1)/(tileSide-tileLap))
	return n, roundUp((length + (n-1)*tileLap + n - 1) / n)
}

func roundUp(pixels int) int { return (pixels + coarsest - 1) / coarsest * coarsest }

// owns reports whether a face keeps clear of the edges at which the tile cuts the view. Any other is whole in a neighbour, or on a coarser level.
func (t tile) owns(f Face) bool {
	const margin = 32
	inner := image.Rectangle{t.Min.Add(image.Pt(margin, margin)), t.Max.Sub(image.Pt(margin, margin))}
	return !(t.cut[0] && f.Box[0] < float64(inner.Min.X) || t.cut[1] && f.Box[1] < float64(inner.Min.Y) ||
		t.cut[2] && f.Box[2] > float64(inner.Max.X) || t.cut[3] && f.Box[3] > float64(inner.Max.Y))
}
