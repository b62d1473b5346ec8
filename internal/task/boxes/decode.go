package boxes

import (
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

// How a map becomes boxes. Exported files do the same.
const (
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

// Decode returns the objects that have at least some score in a map for so many classes, the highest first.
func Decode(m *task.Map, classes int, least float64) []Found {
	if m.Listed {
		return Listed(m.Values, least)
	}
	layout, bound := anchor.ByChannels(m.Channels, classes), float32(elementary.Log(least/(1-least))-anchor.Prior)
	width, points := layout.Width(classes), len(layout.Points)
	var all []Found
	for i := range m.Rows * m.Columns * points {
		logits, point, objectness := m.Values[i*width:][:width], layout.Points[i%points], 1.0
		if layout.Objectness {
			if objectness = sigmoid(float64(logits[width-1])); objectness < least {
				continue
			}
		}
		for class, z := range logits[:classes] {
			if z < bound {
				continue
			}
			row, column := point.In(i/points/m.Columns, i/points%m.Columns)
			box := boxOf(logits[classes:], row, column).Scaled(1/float64(m.Columns*point.Split), 1/float64(m.Rows*point.Split)).Within(scene.Whole)
			if score := objectness * sigmoid(float64(z)+anchor.Prior); box.Area() > 0 && (score >= least || !layout.Objectness) {
				all = append(all, Found{class, score, box})
			}
		}
	}
	return Distinct(all)
}

// boxOf returns an anchor's box, in cells of its level.
func boxOf(v []float32, row, column int) target.Rect {
	half := func(logarithm float32) float64 {
		return float64(anchor.Unit / 2 * elementary.Exp(float64(min(max(logarithm, -8), 8))))
	}
	y, x := float64(row)+0.5+float64(anchor.Unit*float64(v[0])), float64(column)+0.5+float64(anchor.Unit*float64(v[1]))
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
