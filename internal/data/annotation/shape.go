package annotation

import (
	"math"
	"slices"

	"pupil/internal/data/target"
)

// shape is one object, in the coordinates of its drawing. Pixel i lies between i and i+1.
type shape struct {
	class    string
	where    string // for people
	box      target.Rect
	stated   *target.Rect // the box that comes with an outline, and may be wider if the object is partly hidden
	polygons []polygon
	bitmap   *bitmap
	list     *classList // names its class if that is numbered; may be nil
	layer    int        // higher ones cover lower ones
	score    *numeric   // of a detector; nil: the file has none
	category string     // the id of its class in a file of COCO's

	numbered bool // the class has only a number
	crowd    bool
	point    bool // the box has no size
	ignored  bool // it is of a kind that has no area, such as a line
}

func (s shape) outlined() bool { return s.polygons != nil || s.bitmap != nil }

// rectangular reports whether an outline only repeats the box, as some tools write one.
func (s shape) rectangular() bool {
	if len(s.polygons) != 1 || len(s.polygons[0]) > 5 {
		return false
	}
	b := s.polygons[0].bounds()
	return !slices.ContainsFunc(s.polygons[0], func(p point) bool { return p.x != b[0] && p.x != b[2] || p.y != b[1] && p.y != b[3] })
}

type point struct{ x, y float64 }

// polygon is closed, and filled by the even-odd rule.
type polygon []point

// polygonOf pairs x and y.
func polygonOf(coordinates []float64) (p polygon) {
	for i := 0; i+1 < len(coordinates); i += 2 {
		p = append(p, point{coordinates[i], coordinates[i+1]})
	}
	return p
}

func (p polygon) bounds() target.Rect {
	if len(p) == 0 {
		return target.Rect{}
	}
	b := target.Rect{p[0].x, p[0].y, p[0].x, p[0].y}
	for _, q := range p {
		b = target.Rect{min(b[0], q.x), min(b[1], q.y), max(b[2], q.x), max(b[3], q.y)}
	}
	return b
}

// outline makes a shape of polygons.
func outline(polygons ...polygon) shape {
	return shape{box: slices.Concat(polygons...).bounds(), polygons: polygons}
}

// plausible reports whether numbers can be coordinates.
func plausible(numbers ...float64) bool {
	return !slices.ContainsFunc(numbers, func(x float64) bool { return !(math.Abs(x) < 1e9) })
}

// dot makes a shape of a point.
func dot(p point) shape { return shape{box: target.Rect{p.x, p.y, p.x, p.y}, point: true} }

// rectangle makes a shape of a box. It is an area too, for tools in which people draw it among polygons.
func rectangle(r target.Rect) shape { return outline(corners(r)) }

func corners(r target.Rect) polygon {
	return polygon{{r[0], r[1]}, {r[2], r[1]}, {r[2], r[3]}, {r[0], r[3]}}
}

func ellipse(centre point, rx, ry float64) polygon {
	p := make(polygon, 64)
	for i := range p {
		sin, cos := math.Sincos(2 * math.Pi * float64(i) / float64(len(p)))
		p[i] = point{centre.x + float64(rx*cos), centre.y + float64(ry*sin)}
	}
	return p
}

// rotated turns a polygon clockwise around a point.
func (p polygon) rotated(degrees float64, around point) polygon {
	if degrees == 0 {
		return p
	}
	sin, cos := math.Sincos(degrees * math.Pi / 180)
	out := make(polygon, len(p))
	for i, q := range p {
		x, y := q.x-around.x, q.y-around.y
		out[i] = point{around.x + float64(x*cos) - float64(y*sin), around.y + float64(x*sin) + float64(y*cos)}
	}
	return out
}
