package boxes

import (
	"cmp"
	"iter"
	"slices"

	"pupil/internal/data/target"
)

// Rank sorts some boxes by their scores, the highest first.
func Rank(all []Found) {
	slices.SortStableFunc(all, func(a, b Found) int { return cmp.Compare(b.Score, a.Score) })
}

// First returns at most so many boxes, or with 0 all.
func First(ranked []Found, most int) []Found {
	return ranked[:min(len(ranked), cmp.Or(most, len(ranked)))]
}

// Distinct ranks some boxes, and drops each that overlaps a better one of its class.
func Distinct(all []Found) []Found {
	Rank(all)
	return Suppression{Overlap: Overlap}.Apply(all)
}

// Suppress drops each of some ranked boxes that overlaps a better one of any class.
func Suppress(ranked []Found) []Found {
	return Suppression{Overlap: Overlap, AcrossClasses: true}.Apply(ranked)
}

// Suppression is greedy non-maximum suppression.
type Suppression struct {
	Overlap       float64 // the IoU above which the weaker of two boxes is dropped
	AcrossClasses bool    // even if their classes differ
	Wider, Higher float64 // by which each box grows for that comparison
}

// gridSide is the number of squares along a side of the grid in which Apply looks for a box's neighbours.
const gridSide = 32

// Apply returns those of some ranked boxes that stay. Each is compared only with the boxes near its centre, so that thousands of objects take no quadratic time.
func (s Suppression) Apply(ranked []Found) (kept []Found) {
	var grid [gridSide * gridSide][]int32
	grown := func(r target.Rect) target.Rect { return target.Rect{r[0], r[1], r[2] + s.Wider, r[3] + s.Higher} }
	reach := max(0, 0.5-s.Overlap) // a box that overlaps another by more than half contains its centre, and otherwise comes so near
next:
	for _, f := range ranked {
		box := grown(f.Box)
		hides := func(i int32) bool {
			return (s.AcrossClasses || kept[i].Class == f.Class) && grown(kept[i].Box).IoU(box) > s.Overlap
		}
		x, y, w, h := float64((box[0]+box[2])/2), float64((box[1]+box[3])/2), float64(reach*box.Width()), float64(reach*box.Height())
		for square := range squares(target.Rect{x - w, y - h, x + w, y + h}) {
			if slices.ContainsFunc(grid[square], hides) {
				continue next
			}
		}
		for square := range squares(box) {
			grid[square] = append(grid[square], int32(len(kept)))
		}
		kept = append(kept, f)
	}
	return kept
}

// squares lists those of the grid that a box touches. The outer ones also stand for all that lies beyond the image.
func squares(r target.Rect) iter.Seq[int] {
	at := func(edge float64) int { return int(min(max(edge*gridSide, 0), gridSide-1)) }
	return func(yield func(int) bool) {
		for y := at(r[1]); y <= at(r[3]); y++ {
			for x := at(r[0]); x <= at(r[2]); x++ {
				if !yield(y*gridSide + x) {
					return
				}
			}
		}
	}
}
