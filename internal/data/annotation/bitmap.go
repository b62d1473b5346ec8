package annotation

import (
	"errors"
	"fmt"
	"slices"

	"pupil/augment"
	"pupil/internal/data/target"
)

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

// add appends pixels that are inside the area, or outside.
func (b *bitmap) add(n int, inside bool) {
	if len(b.ends) == 0 {
		b.ends = []int{0}
	}
	last := len(b.ends) - 1
	if (last%2 == 1) == inside {
		b.ends[last] += n
	} else if n > 0 {
		b.ends = append(b.ends, b.ends[last]+n)
	}
}

// withRuns makes a shape of an empty bitmap and the lengths of its runs.
func (b *bitmap) withRuns(lengths []int) (shape, error) {
	for i, n := range lengths {
		if n < 0 || n > augment.MaxPhoto {
			return shape{}, errors.New("its run-length encoding is damaged")
		}
		b.add(n, i%2 == 1)
	}
	return b.shape()
}

// shape checks that the runs fill the bitmap, and finds the box around its area.
func (b *bitmap) shape() (shape, error) {
	b.add(0, false)
	if total := b.ends[len(b.ends)-1]; min(b.width, b.height) < 1 || max(b.width, b.height) > maxSide || total != b.width*b.height {
		return shape{}, fmt.Errorf("its runs add up to %d pixels, not %d x %d", total, b.width, b.height)
	}
	line := b.width
	if b.byColumn {
		line = b.height
	}
	var corners polygon
	for i := 1; i < len(b.ends); i += 2 {
		first, last := b.ends[i-1], b.ends[i]-1
		from, to := first%line, last%line+1
		if first/line != last/line {
			from, to = 0, line
		}
		corners = append(corners, point{float64(from), float64(first / line)}, point{float64(to), float64(last/line + 1)})
	}
	r := corners.bounds()
	if b.byColumn {
		r = target.Rect{r[1], r[0], r[3], r[2]}
	}
	x, y := float64(b.left), float64(b.top)
	return shape{bitmap: b, box: target.Rect{x + r[0], y + r[1], x + r[2], y + r[3]}}, nil
}
