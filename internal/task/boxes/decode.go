package boxes

import (
	"cmp"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// How a map becomes boxes. Exported files do the same.
const (
	// Unit is the length, in cells, in which a box is given: the offset of its centre from the cell's, as y and x, and then the logarithms of its height
	// and width.
	Unit = 4

	// Prior is added to a class's logit, so that an untrained network finds next to nothing.
	Prior = -4

	// Overlap is the IoU above which the weaker of two boxes of a class is dropped.
	Overlap = 0.5

	// Threshold is the score from which a box counts, unless the student was calibrated.
	Threshold = 0.4
)

// Found is an object in a map.
type Found struct {
	Class int
	Score float64
	Box   target.Rect // as fractions of the image, and within it
}

// Decode returns the objects that have at least some score, the highest first.
func Decode(m *task.Map, least float64) []Found {
	classes, bound := m.Channels-4, float32(elementary.Log(least/(1-least))-Prior)
	var all []Found
	for row := range m.Rows {
		for column := range m.Columns {
			cell := m.Cell(row, column)
			for class, z := range cell[:classes] {
				if z < bound {
					continue
				}
				box := boxOf(cell[classes:], row, column).Scaled(1/float64(m.Columns), 1/float64(m.Rows)).Within(target.Rect{0, 0, 1, 1})
				if box.Area() > 0 {
					all = append(all, Found{class, sigmoid(float64(z) + Prior), box})
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Found) int { return cmp.Compare(b.Score, a.Score) })
	return suppress(all, false)
}

// boxOf returns a cell's box, in cells.
func boxOf(v []float32, row, column int) target.Rect {
	half := func(logarithm float32) float64 {
		return float64(Unit / 2 * elementary.Exp(float64(min(max(logarithm, -8), 8))))
	}
	y, x := float64(row)+0.5+float64(Unit*float64(v[0])), float64(column)+0.5+float64(Unit*float64(v[1]))
	h, w := half(v[2]), half(v[3])
	return target.Rect{x - w, y - h, x + w, y + h}
}

// Suppress drops each of some sorted boxes that overlaps a better one of any class.
func Suppress(sorted []Found) []Found { return suppress(sorted, true) }

// suppress is greedy non-maximum suppression of sorted boxes. Each is compared only with those that touch the same squares of a grid, so that
// thousands of objects take no quadratic time.
func suppress(sorted []Found, acrossClasses bool) (kept []Found) {
	const side = 32
	var grid [side * side][]int32
	for _, f := range sorted {
		x0, y0, x1, y1 := int(f.Box[0]*side), int(f.Box[1]*side), min(side-1, int(f.Box[2]*side)), min(side-1, int(f.Box[3]*side))
		centre := min(side-1, int((f.Box[1]+f.Box[3])*side/2))*side + min(side-1, int((f.Box[0]+f.Box[2])*side/2))
		// A box that overlaps this one by more than half contains its centre.
		if slices.ContainsFunc(grid[centre], func(i int32) bool {
			return (acrossClasses || kept[i].Class == f.Class) && kept[i].Box.IoU(f.Box) > Overlap
		}) {
			continue
		}
		for y := y0; y <= y1; y++ {
			for x := x0; x <= x1; x++ {
				grid[y*side+x] = append(grid[y*side+x], int32(len(kept)))
			}
		}
		kept = append(kept, f)
	}
	return kept
}

func sigmoid(z float64) float64 { return 1 / (1 + elementary.Exp(-max(z, -700))) }
