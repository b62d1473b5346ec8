package main

import (
	"image"
	"math"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
)

// This file holds what Frigate does around a detector, as of its commit e3fa70189 (util/object.py, util/image.py and util/model.py). All is in pixels.

// The side of a region, relative to the longer side of what it is cut around.
const (
	aroundMotion  = 2    // before Frigate has a history of the camera
	aroundTracked = 1.35 // once the objects are known from the frame before
)

// cutter cuts square regions from a camera's frames.
type cutter struct {
	frame image.Point
	least int // side of a region
}

// newCutter returns that for a detector whose input has some side.
func newCutter(frame image.Point, input int) cutter { return cutter{frame, min(input, 320)} }

// around returns the square around a box. It moves into the frame, and reaches beyond it only at the right and below.
func (c cutter) around(box target.Rect, margin float64) image.Rectangle {
	side := max(int(max(box.Width(), box.Height())*margin)/4*4, c.least)
	start := func(from, to float64, length int) int {
		return max(0, min(int((from+to-float64(side))/2), length-side))
	}
	return image.Rect(0, 0, side, side).Add(image.Pt(start(box[0], box[2], c.frame.X), start(box[1], box[3], c.frame.Y)))
}

// regions returns a square for each cluster of objects. An object joins an earlier one nearby, unless one of them would get under 5% of a larger region.
func (c cutter) regions(objects []target.Rect, margin float64) (all []image.Rectangle) {
	for len(objects) > 0 {
		first := objects[0]
		hull, smallest, near := first, first.Area(), c.surroundings(first)
		objects = slices.DeleteFunc(slices.Clone(objects[1:]), func(o target.Rect) bool {
			joined := target.Rect{min(hull[0], o[0]), min(hull[1], o[1]), max(hull[2], o[2]), max(hull[3], o[3])}
			side := c.around(joined, aroundTracked).Dx()
			if o.Within(near) != o || side > c.least && min(smallest, o.Area()) < 0.05*float64(side*side) {
				return false
			}
			hull, smallest = joined, min(smallest, o.Area())
			return true
		})
		all = append(all, c.around(hull, margin))
	}
	return all
}

// surroundings is where other objects may lie to share an object's region.
func (c cutter) surroundings(o target.Rect) target.Rect {
	reach := max(float64(c.least), math.Sqrt(10*o.Area()))
	x, y, across, down := (o[0]+o[2])/2, (o[1]+o[3])/2, reach-0.55*o.Width(), reach-0.55*o.Height()
	return target.Rect{x - across, y - down, x + across, y + down}
}

// filtered returns those of a region's ranked boxes that Frigate keeps. It suppresses overlaps across classes, and gives OpenCV each box's right and
// bottom edges where that expects a width and a height. So neighbours far from the top left corner suppress each other without touching.
func filtered(ranked []boxes.Found) (kept []boxes.Found) {
	const overlap, most = 0.4, 20
	misread := func(r target.Rect) target.Rect { return target.Rect{r[0], r[1], r[0] + r[2], r[1] + r[3]} }
	for _, f := range ranked {
		if !slices.ContainsFunc(kept, func(k boxes.Found) bool { return misread(k.Box).IoU(misread(f.Box)) > overlap }) {
			kept = append(kept, f)
		}
	}
	return boxes.First(kept, most)
}
