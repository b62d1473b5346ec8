package annotation

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"pupil/internal/data/assume"
	"pupil/internal/data/target"
)

// painter turns drawings into targets.
type painter struct {
	classes    []string
	number     map[string]int
	ground     uint8              // the class of pixels without a shape
	pointSides map[string]float64 // by class, as fractions of an image's shorter side
	assume     assume.Set
	remarks    *remarks
}

// setGround decides what is between the shapes. Whoever draws the background too makes strokes, and leaves the rest open.
func (p *painter) setGround(drawn map[string]bool) {
	at := slices.IndexFunc(p.classes, target.IsBackground)
	if p.ground = uint8(at); p.assume.Strokes {
		p.ground = target.Unknown
	} else if drawn[p.classes[at]] && !p.assume.Background {
		p.ground = target.Unknown
		p.remarks.say("since %s is drawn too, pixels outside all shapes are unknown; to learn them as that class, pass --assume background", p.classes[at])
	}
}

// unit is what turns a drawing's coordinates into fractions.
func (c canvas) unit(d *drawing) (x, y float64) {
	if d.relative {
		return 1, 1
	}
	return 1 / float64(c.width), 1 / float64(c.height)
}

var wholeImage = target.Rect{0, 0, 1, 1}

func (p *painter) objects(d *drawing, c canvas) (o target.Objects) {
	width, height := float64(c.width), float64(c.height)
	for _, s := range d.shapes {
		if _, chosen := p.number[s.class]; !chosen && target.IsBackground(s.class) {
			p.remarks.add(backgroundBox, s.where)
			continue
		} else if !chosen {
			p.remarks.add(unchosen, s.where)
			continue
		}
		if s.ignored {
			p.remarks.add(unsupported, s.where)
			continue
		}
		box := cmp.Or(s.stated, &s.box).Scaled(c.unit(d))
		if s.point && box.Within(wholeImage) == box {
			p.remarks.add(guessedSize, s.where)
			box = square(box[0], box[1], p.pointSides[s.class]*min(width, height), width, height)
		}
		inside := rounded(c.turn.rect(box).Within(wholeImage))
		if box.Area() == 0 || inside.Area() == 0 {
			p.remarks.add(outside, s.where)
			continue
		}
		if !s.point && max(-box[0]*width, -box[1]*height, (box[2]-1)*width, (box[3]-1)*height) > 1.5 { // tools differ by a pixel
			p.remarks.add(clipped, s.where)
		}
		if !s.point && max(box.Width()*width, box.Height()*height) < 2 { // Pascal VOC adds a pixel
			p.remarks.add(tiny, s.where)
		}
		if s.crowd = s.crowd && !p.assume.NoCrowds; s.crowd {
			p.remarks.add(crowded, s.where)
		}
		o.Boxes = append(o.Boxes, target.Box{Class: s.class, Box: inside, Crowd: s.crowd, Point: s.point})
	}
	return o
}

// square is the box around a point, in fractions. Near an edge it is made smaller rather than clipped, which would move its centre.
func square(x, y, side, width, height float64) target.Rect {
	dx, dy := max(min(side/2/width, x, 1-x), 0.5/width), max(min(side/2/height, y, 1-y), 0.5/height)
	return target.Rect{x - dx, y - dy, x + dx, y + dy}
}

// rounded keeps targets short, and the same on every machine.
func rounded(r target.Rect) target.Rect {
	for i := range r {
		r[i] = math.Round(r[i]*1e6) / 1e6
	}
	return r
}

// pointSides guesses the size of each class's objects, as a fraction of an image's shorter side: the median distance to the nearest other point, since
// objects that are counted seldom overlap much, but within what is usual for such objects.
func pointSides(drawings map[int]*drawing, canvases []canvas) map[string]float64 {
	const least, most, samples = 0.01, 0.1, 64
	distances := map[string][]float64{}
	for _, i := range slices.Sorted(maps.Keys(drawings)) {
		d, c := drawings[i], canvases[i]
		points := slices.DeleteFunc(slices.Clone(d.shapes), func(s shape) bool { return !s.point || c.width == 0 })
		ux, uy := c.unit(d)
		shorter := float64(min(c.width, c.height))
		for k := 0; k < len(points); k += 1 + len(points)/samples {
			a, nearest := points[k].box, most
			for _, b := range points {
				if gap := math.Hypot((a[0]-b.box[0])*ux*float64(c.width), (a[1]-b.box[1])*uy*float64(c.height)); gap > 0 {
					nearest = min(nearest, gap/shorter)
				}
			}
			distances[points[k].class] = append(distances[points[k].class], nearest)
		}
	}
	sides := map[string]float64{}
	for class, all := range distances {
		slices.Sort(all)
		sides[class] = max(least, all[len(all)/2])
	}
	return sides
}

// mask paints the shapes, small ones over large ones of the same layer. It returns "" if no pixel is known.
func (p *painter) mask(d *drawing, c canvas) string {
	m := target.Mask{Classes: p.classes}
	m.Width, m.Height = stored(c.width, c.height)
	m.Pixels = slices.Repeat([]uint8{p.ground}, m.Width*m.Height)
	ux, uy := c.unit(d)
	sx, sy := ux*float64(m.Width), uy*float64(m.Height)
	shapes := slices.Clone(d.shapes)
	layer := func(s shape) int {
		if !s.outlined() {
			return math.MinInt
		}
		return s.layer
	}
	slices.SortStableFunc(shapes, func(a, b shape) int {
		return cmp.Or(cmp.Compare(layer(a), layer(b)), cmp.Compare(b.box.Area(), a.box.Area()))
	})
	for _, s := range shapes {
		class := uint8(target.Unknown)
		if k, chosen := p.number[s.class]; chosen {
			class = uint8(k)
		} else if !unknownName.MatchString(s.class) {
			p.remarks.add(unchosen, s.where)
		}
		switch box := s.box.Scaled(ux, uy); {
		case s.ignored:
			p.remarks.add(unsupported, s.where)
		case !s.outlined():
			if p.remarks.add(unoutlined, s.where); s.point {
				box = square(box[0], box[1], p.pointSides[s.class]*float64(min(m.Width, m.Height)), float64(m.Width), float64(m.Height))
			}
			corners(box).fill(m, float64(m.Width), float64(m.Height), target.Unknown)
		case box.Within(wholeImage).Area() == 0:
			p.remarks.add(outside, s.where)
		case s.bitmap == nil && max(box.Width()*float64(c.width), box.Height()*float64(c.height)) < 1:
			p.remarks.add(tiny, s.where)
		case s.bitmap != nil:
			s.bitmap.fill(m, s.box, sx, sy, class)
		default:
			for _, part := range s.polygons {
				part.fill(m, sx, sy, class)
			}
		}
	}
	return encodeMask(c.turn.mask(m))
}

// firstPixel is the first of n pixels whose centre is at or after a coordinate, or n.
func firstPixel(at float64, n int) int { return int(min(max(math.Ceil(at-0.5), 0), float64(n))) }

// fill paints the pixels whose centres are inside the polygon, once that is scaled.
func (p polygon) fill(m target.Mask, sx, sy float64, class uint8) {
	b := p.bounds().Scaled(sx, sy)
	top := firstPixel(b[1], m.Height)
	crossings := make([][]uint16, firstPixel(b[3], m.Height)-top) // by row
	for i, from := range p {
		to := p[(i+1)%len(p)]
		x0, y0, x1, y1 := float64(from.x*sx), float64(from.y*sy), float64(to.x*sx), float64(to.y*sy)
		for y, end := firstPixel(min(y0, y1), m.Height), firstPixel(max(y0, y1), m.Height); y < end; y++ {
			crossings[y-top] = append(crossings[y-top], uint16(firstPixel(x0+(float64(y)+0.5-y0)*(x1-x0)/(y1-y0), m.Width)))
		}
	}
	for y, xs := range crossings {
		slices.Sort(xs)
		row := m.Pixels[(top+y)*m.Width:]
		for i := 0; i+1 < len(xs); i += 2 {
			for x := xs[i]; x < xs[i+1]; x++ {
				row[x] = class
			}
		}
	}
}

// fill paints the pixels whose centres are in the bitmap, which lies within a box.
func (b *bitmap) fill(m target.Mask, box target.Rect, sx, sy float64, class uint8) {
	box = box.Scaled(sx, sy)
	for y, bottom := firstPixel(box[1], m.Height), firstPixel(box[3], m.Height); y < bottom; y++ {
		for x, right := firstPixel(box[0], m.Width), firstPixel(box[2], m.Width); x < right; x++ {
			if b.has(int((float64(x)+0.5)/sx), int((float64(y)+0.5)/sy)) {
				m.Pixels[y*m.Width+x] = class
			}
		}
	}
}
