// Package overlay draws masks and boxes on images, one at a time or as a contact sheet.
package overlay

import (
	"image"
	"image/color"
	"image/draw"
	"image/jpeg"
	"io"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/data/target"
)

// Picture is an image with labels or predictions on it.
type Picture struct {
	Image  *image.RGBA
	Legend []Key
}

// Key explains a colour.
type Key struct {
	Class  int
	Name   string
	Amount string // such as an area or a count
}

// Side is the longer side for a picture of one image: its own, unless that is too small for text or needlessly large.
func Side(img *augment.Image) int { return min(max(img.Width, img.Height, 640), 2048) }

// distinct are colours that are easy to tell apart, and from most things in photographs.
var distinct = []uint32{
	0x2f7bff, 0xff3b4e, 0x19c96b, 0xffc400, 0xb455ff, 0x00d0e0, 0xff7f1a, 0xff5fc8, 0xa4e022, 0x0b8f86,
	0x9c5a24, 0x3d35b8, 0xffb3a0, 0x8f1240, 0x9fc6ff, 0x77800f,
}

// Colour is that of a class.
func Colour(class int) color.RGBA {
	if class < len(distinct) {
		c := distinct[class]
		return color.RGBA{uint8(c >> 16), uint8(c >> 8), uint8(c), 255}
	}
	return color.RGBA{uint8(48 + class*97%208), uint8(48 + class*151%199), uint8(48 + class*59%193), 255}
}

// Palette has the colours of a mask's classes. A background is black, as other tools expect.
func Palette(classes []string) color.Palette {
	p := make(color.Palette, len(classes))
	for k := range p {
		p[k] = Colour(k)
	}
	if k := background(classes); k >= 0 {
		p[k] = color.RGBA{A: 255}
	}
	return p
}

// background returns the class that is left unpainted, or -1.
func background(classes []string) int {
	return slices.IndexFunc(classes, func(name string) bool {
		return name == "background" || name == "Background" || name == "_background_" || name == "__background__"
	})
}

// scaled returns a copy of an image with another longer side.
func scaled(img *augment.Image, side int) *image.RGBA {
	longer := max(img.Width, img.Height)
	small := img.Resized(max(1, img.Width*side/longer), max(1, img.Height*side/longer))
	return small.Convert(3).Drawn(small.Width, small.Height).(*image.RGBA)
}

// Mask paints the classes in translucent colours with solid outlines, at some longer side. Unknown pixels are hatched.
func Mask(img *augment.Image, m target.Mask, side int) Picture {
	out := scaled(img, side)
	m = m.Resized(out.Rect.Dx(), out.Rect.Dy())
	bare, line := background(m.Classes), 1+side/1000
	var pixels [256]int
	for y := range m.Height {
		for x := range m.Width {
			k := m.Pixels[y*m.Width+x]
			pixels[k]++
			differs := func(dx, dy int) bool {
				return m.Pixels[min(max(y+dy, 0), m.Height-1)*m.Width+min(max(x+dx, 0), m.Width-1)] != k
			}
			switch {
			case int(k) == bare:
			case k == target.Unknown && (x+y)%8 == 0:
				blend(out, x, y, color.RGBA{255, 255, 255, 255}, 100)
			case k == target.Unknown:
			case differs(line, 0) || differs(-line, 0) || differs(0, line) || differs(0, -line):
				blend(out, x, y, Colour(int(k)), 230)
			default:
				blend(out, x, y, Colour(int(k)), 105)
			}
		}
	}
	p := Picture{Image: out}
	for k, name := range m.Classes {
		if pixels[k] > 0 && k != bare {
			p.Legend = append(p.Legend, Key{k, name, percent(float64(pixels[k]) / float64(len(m.Pixels)))})
		}
	}
	return p
}

// blend lays a colour over a pixel, with an opacity out of 256.
func blend(m *image.RGBA, x, y int, c color.RGBA, opacity int) {
	pixel := m.Pix[m.PixOffset(x, y):][:3]
	for i, v := range [3]uint8{c.R, c.G, c.B} {
		pixel[i] = uint8((int(pixel[i])*(256-opacity) + int(v)*opacity) >> 8)
	}
}

// Object is a box to draw.
type Object struct {
	Class        int
	Box          target.Rect // as fractions of the image
	Text         string      // on its tab; "": it has none
	Crowd, Point bool        // it is shaded, or only its centre is marked
}

// Boxes outlines objects, at some longer side. Earlier ones lie on top, and a tab that would cover another is left out.
func Boxes(img *augment.Image, objects []Object, classes []string, side int) Picture {
	const mostTabs = 200
	out, line, counts := scaled(img, side), 2+side/1200, make([]int, len(classes))
	place := func(o Object) image.Rectangle {
		r := o.Box.Scaled(float64(out.Rect.Dx()), float64(out.Rect.Dy()))
		return image.Rect(int(r[0]), int(r[1]), int(math.Ceil(r[2])), int(math.Ceil(r[3])))
	}
	for _, o := range slices.Backward(objects) {
		r, c := place(o), Colour(o.Class)
		switch {
		case o.Crowd:
			fill(out, r, color.NRGBA{c.R, c.G, c.B, 70})
			continue
		case o.Point:
			centre := r.Min.Add(r.Max).Div(2)
			dot := image.Rectangle{centre, centre}.Inset(-line - 1)
			fill(out, dot.Inset(-1), color.White)
			fill(out, dot, c)
		default:
			outline(out, r, line, c)
		}
		counts[o.Class]++
	}
	pen := newPen(max(11, side/80))
	var tabs []image.Rectangle
	for _, o := range objects[:min(len(objects), mostTabs)] {
		r, size := place(o), image.Pt(pen.width(o.Text)+6, pen.height)
		at := image.Pt(max(0, min(r.Min.X, out.Rect.Dx()-size.X)), max(0, r.Min.Y-size.Y))
		if tab := (image.Rectangle{at, at.Add(size)}); o.Text != "" && !slices.ContainsFunc(tabs, tab.Overlaps) {
			tabs = append(tabs, tab)
			fill(out, tab, Colour(o.Class))
			pen.write(out, o.Text, at.Add(image.Pt(3, 0)), legibleOn(Colour(o.Class)))
		}
	}
	p := Picture{Image: out}
	for k, n := range counts {
		if n > 0 {
			p.Legend = append(p.Legend, Key{k, classes[k], times(n)})
		}
	}
	return p
}

func fill(m *image.RGBA, r image.Rectangle, c color.Color) {
	draw.Draw(m, r, image.NewUniform(c), image.Point{}, draw.Over)
}

func outline(m *image.RGBA, r image.Rectangle, line int, c color.Color) {
	fill(m, image.Rect(r.Min.X, r.Min.Y, r.Max.X, r.Min.Y+line), c)
	fill(m, image.Rect(r.Min.X, r.Max.Y-line, r.Max.X, r.Max.Y), c)
	fill(m, image.Rect(r.Min.X, r.Min.Y, r.Min.X+line, r.Max.Y), c)
	fill(m, image.Rect(r.Max.X-line, r.Min.Y, r.Max.X, r.Max.Y), c)
}

// Write writes the picture with its legend below it, as a JPEG.
func (p Picture) Write(w io.Writer) error {
	const narrowest = 320
	size := p.Image.Rect.Size()
	width := max(size.X, narrowest)
	legend := drawLegend(p.Legend, width, max(14, width/64))
	out := page(width, size.Y+legend.Rect.Dy())
	paste(out, p.Image, image.Pt((width-size.X)/2, 0))
	paste(out, legend, image.Pt(0, size.Y))
	return jpeg.Encode(w, out, &jpeg.Options{Quality: 92})
}

func page(width, height int) *image.RGBA {
	m := image.NewRGBA(image.Rect(0, 0, width, height))
	fill(m, m.Rect, color.White)
	return m
}

func paste(dst, src *image.RGBA, at image.Point) {
	draw.Draw(dst, src.Rect.Add(at), src, image.Point{}, draw.Src)
}
