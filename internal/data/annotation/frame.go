package annotation

import (
	"bytes"
	"context"
	"fmt"
	"math"

	"pupil/augment"
	"pupil/internal/data/target"
)

// frame is the size of an image as it is stored, and its EXIF orientation.
type frame struct {
	width, height int
	orientation   orientation
}

// frameOf reads as little of an image as it can. It returns false for a broken one, which whoever decodes it will report.
func frameOf(ctx context.Context, f File) (frame, bool) {
	const head = 128 << 10 // other formats than JPEG may have their EXIF at the end
	if f.Size > 2*head {
		if data, err := f.Folder.Head(ctx, f.Path, head); err == nil && bytes.HasPrefix(data, []byte("\xff\xd8")) {
			if found, ok := describe(data); ok {
				return found, true
			}
		}
	}
	data, err := f.read(ctx)
	if err != nil {
		return frame{}, false
	}
	return describe(data)
}

func describe(data []byte) (frame, bool) {
	_, width, height, err := augment.Describe(data)
	return frame{width, height, orientation(augment.Orientation(data))}, err == nil
}

// upright is the size of the image as it is seen.
func (f frame) upright() (width, height int) { return f.orientation.size(f.width, f.height) }

// fit returns what makes a label of some size upright: nothing, or the image's own orientation if the label was made on the stored pixels.
func (f frame) fit(width, height int, where string, r *remarks) (orientation, error) {
	w, h := f.upright()
	turn := asStored
	switch {
	case sameRatio(width, height, w, h):
		if f.orientation != asStored && sameRatio(width, height, f.width, f.height) {
			r.add(takenUpright, where)
		}
	case sameRatio(width, height, f.width, f.height):
		r.add(turned, where)
		turn, w, h = f.orientation, f.width, f.height
	default:
		return 0, fmt.Errorf("%s is for %d x %d pixels, but the image has %d x %d; label the image as it is now", where, width, height, w, h)
	}
	if width != w || height != h {
		r.add(stretched, where)
	}
	return turn, nil
}

// sameRatio allows for 1%, and for the rounding of the smaller size.
func sameRatio(w1, h1, w2, h2 int) bool {
	slack := 0.01 + 1/float64(max(8, min(w1, h1, w2, h2)))
	return math.Abs(math.Log(float64(w1)*float64(h2)/(float64(h1)*float64(w2)))) <= slack
}

// orientation is EXIF's, from 1 to 8.
type orientation int

const asStored orientation = 1

func (o orientation) size(width, height int) (int, int) {
	if o >= 5 {
		return height, width
	}
	return width, height
}

// point moves a point of the stored image, in fractions, to the upright one.
func (o orientation) point(x, y float64) (float64, float64) {
	if o >= 5 {
		x, y = y, x
	}
	if o == 2 || o == 3 || o == 6 || o == 7 {
		x = 1 - x
	}
	if o == 3 || o == 4 || o == 7 || o == 8 {
		y = 1 - y
	}
	return x, y
}

func (o orientation) rect(r target.Rect) target.Rect {
	x0, y0 := o.point(r[0], r[1])
	x1, y1 := o.point(r[2], r[3])
	return target.Rect{min(x0, x1), min(y0, y1), max(x0, x1), max(y0, y1)}
}

func (o orientation) mask(m target.Mask) target.Mask {
	if o == asStored {
		return m
	}
	out := target.Mask{Classes: m.Classes, Pixels: make([]uint8, len(m.Pixels))}
	out.Width, out.Height = o.size(m.Width, m.Height)
	for i, class := range m.Pixels {
		x, y := o.point((float64(i%m.Width)+0.5)/float64(m.Width), (float64(i/m.Width)+0.5)/float64(m.Height))
		out.Pixels[int(y*float64(out.Height))*out.Width+int(x*float64(out.Width))] = class
	}
	return out
}

// stored is the size at which a mask is kept.
func stored(width, height int) (int, int) {
	if longer := max(width, height); longer > target.MaxMaskSide {
		return max(1, width*target.MaxMaskSide/longer), max(1, height*target.MaxMaskSide/longer)
	}
	return width, height
}
