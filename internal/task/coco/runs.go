package coco

import (
	"image"

	"pupil/internal/data/target"
)

// runs is COCO's run-length encoding: the lengths of the runs outside and inside a region in turn, column by column.
type runs struct {
	Size   [2]int `json:"size"` // height, width
	Counts string `json:"counts"`
}

// region collects the pixels of one class.
type region struct {
	counts    []int
	end, area int // where its last run ended, and the sum of its runs
	bounds    image.Rectangle
}

// add takes a run within one column, by its places in the order of the columns.
func (r *region) add(from, to, height int) {
	if r.counts != nil && from == r.end {
		r.counts[len(r.counts)-1] += to - from
	} else {
		r.counts = append(r.counts, from-r.end, to-from)
	}
	x, y := from/height, from%height
	r.end, r.area, r.bounds = to, r.area+to-from, r.bounds.Union(image.Rect(x, y, x+1, y+to-from))
}

// regions returns an annotation for each class in a mask without unknown pixels.
func regions(m target.Mask) (all []annotation) {
	classes := make([]region, len(m.Classes))
	for x := range m.Width {
		for y := 0; y < m.Height; {
			from, k := y, m.Pixels[y*m.Width+x]
			for y < m.Height && m.Pixels[y*m.Width+x] == k {
				y++
			}
			classes[k].add(x*m.Height+from, x*m.Height+y, m.Height)
		}
	}
	for k, r := range classes {
		if r.area == 0 {
			continue
		}
		if r.end < len(m.Pixels) {
			r.counts = append(r.counts, len(m.Pixels)-r.end)
		}
		box := [4]float64{float64(r.bounds.Min.X), float64(r.bounds.Min.Y), float64(r.bounds.Dx()), float64(r.bounds.Dy())}
		all = append(all, annotation{Category: k + 1, Box: box, Area: float64(r.area), Segmentation: &runs{[2]int{m.Height, m.Width}, compress(r.counts)}})
	}
	return all
}

// compress writes counts as rleToString of COCO's maskApi.c does: from the fourth on as the difference to the last but one, in signed groups of five bits.
func compress(counts []int) string {
	var text []byte
	for i, v := range counts {
		if i > 2 {
			v -= counts[i-2]
		}
		for more := true; more; {
			group := byte(v & 0x1f)
			v >>= 5
			if more = v != -int(group>>4); more {
				group |= 0x20
			}
			text = append(text, '0'+group)
		}
	}
	return string(text)
}
