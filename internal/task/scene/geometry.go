package scene

import (
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Whole is a whole view or image.
var Whole = target.Rect{0, 0, 1, 1}

// Point is a place.
type Point struct{ X, Y float64 }

// Centre returns that of a cell of a grid.
func Centre(row, column, rows, columns int) Point {
	return Point{(float64(column) + 0.5) / float64(columns), (float64(row) + 0.5) / float64(rows)}
}

// In reports whether a rectangle has the point. It lacks its right and bottom edges.
func (p Point) In(r target.Rect) bool { return p.X >= r[0] && p.X < r[2] && p.Y >= r[1] && p.Y < r[3] }

// Transform is a map of points that keeps rectangles upright: it may swap the axes, and then scales and shifts each.
type Transform struct {
	Swap         bool
	Scale, Shift Point
}

// Apply maps a point.
func (t Transform) Apply(p Point) Point {
	if t.Swap {
		p.X, p.Y = p.Y, p.X
	}
	return Point{float64(t.Scale.X*p.X) + t.Shift.X, float64(t.Scale.Y*p.Y) + t.Shift.Y}
}

// Rect maps a rectangle.
func (t Transform) Rect(r target.Rect) target.Rect {
	a, b := t.Apply(Point{r[0], r[1]}), t.Apply(Point{r[2], r[3]})
	return target.Rect{min(a.X, b.X), min(a.Y, b.Y), max(a.X, b.X), max(a.Y, b.Y)}
}

// Inverse returns the map that leads back.
func (t Transform) Inverse() Transform {
	scale, shift := Point{1 / t.Scale.X, 1 / t.Scale.Y}, Point{-t.Shift.X / t.Scale.X, -t.Shift.Y / t.Scale.Y}
	if t.Swap {
		return Transform{true, Point{scale.Y, scale.X}, Point{shift.Y, shift.X}}
	}
	return Transform{false, scale, shift}
}

// scaled returns a map that shows some times as much along each side.
func (t Transform) scaled(factor float64) Transform {
	t.Scale = Point{factor * t.Scale.X, factor * t.Scale.Y}
	return t
}

// filling returns the share of an area's width or height that a box in the image would take, whichever is larger.
func (t Transform) filling(box, area target.Rect) float64 {
	shown := t.Rect(area)
	return max(box.Width()/shown.Width(), box.Height()/shown.Height())
}

// then returns t followed by a map that swaps nothing.
func (t Transform) then(u Transform) Transform {
	return Transform{t.Swap, Point{t.Scale.X * u.Scale.X, t.Scale.Y * u.Scale.Y}, u.Apply(t.Shift)}
}

// Add adds the first values of a map at a point, times a factor, to sums. It interpolates between the centres of the cells.
func Add(sums []float64, m *task.Map, p Point, factor float64) {
	left, right, across := between(p.X, m.Columns)
	top, bottom, down := between(p.Y, m.Rows)
	n := len(sums)
	a, b, c, d := m.Cell(top, left)[:n], m.Cell(top, right)[:n], m.Cell(bottom, left)[:n], m.Cell(bottom, right)[:n]
	for k := range sums {
		upper, lower := a[k]+float32(across*(b[k]-a[k])), c[k]+float32(across*(d[k]-c[k]))
		sums[k] += float64(factor * float64(upper+float32(down*(lower-upper))))
	}
}

// between returns the two of n cells whose centres are around a fraction, and the second one's share.
func between(fraction float64, n int) (first, second int, share float32) {
	at := min(max(float64(fraction*float64(n))-0.5, 0), float64(n-1))
	first = int(at)
	return first, min(first+1, n-1), float32(at - float64(first))
}
