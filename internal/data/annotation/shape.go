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
	polygons []polygon
	bitmap   *bitmap
	layer    int // higher ones cover lower ones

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

// bitmap is a run-length encoded area.
type bitmap struct {
	left, top, width, height int
	byColumn                 bool
	ends                     []int // of the runs, of which the first is outside the area
}

func (b *bitmap) has(x, y int) bool {
	if x, y = x-b.left, y-b.top; x < 0 || y < 0 || x >= b.width || y >= b.height {
		return false
	}
	at := y*b.width + x
	if b.byColumn {
		at = x*b.height + y
	}
	run, _ := slices.BinarySearch(b.ends, at+1)
	return run%2 == 1 && run < len(b.ends)
}
