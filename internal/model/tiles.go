package model

import (
	"math"

	"pupil/internal/net/arch"
	"pupil/internal/task"
)

// Measures of tiles, in pixels.
const (
	largestTile = 1024
	tileOverlap = 192 // at least; each tile gets half of it as context for its edge
)

// axis is how one side of a resized image is covered by tiles of equal length.
type axis struct {
	length, tile int // multiples of arch.Multiple
	spans        []span
}

// span is a tile's place along an axis, with the part that the map takes from it.
type span struct{ start, from, to int }

// newAxis rounds a length to the nearest that the network takes, and covers it with the fewest and shortest tiles.
func newAxis(pixels float64) axis {
	const unit, largest, overlap = arch.Multiple, largestTile / arch.Multiple, tileOverlap / arch.Multiple
	length := max(1, int(math.Round(pixels/unit)))
	n := max(1, (length-overlap+largest-overlap-1)/(largest-overlap))
	tile := (length + (n-1)*overlap + n - 1) / n
	a := axis{unit * length, unit * tile, make([]span, n)}
	for i := range a.spans {
		s := span{start: unit * (i * (length - tile) / max(1, n-1)), to: a.length}
		if i > 0 {
			s.from = (a.spans[i-1].start + a.tile + s.start) / 2
			a.spans[i-1].to = s.from
		}
		a.spans[i] = s
	}
	return a
}

// in returns the span in cells of some stride.
func (s span) in(stride int) span { return span{s.start / stride, s.from / stride, s.to / stride} }

// stitch copies its part of a tile's logits [rows, columns, channels] into the whole map.
func stitch(whole *task.Map, tile []float32, columns int, x, y span) {
	n := whole.Channels
	for row := y.from; row < y.to; row++ {
		copy(whole.Values[(row*whole.Columns+x.from)*n:][:(x.to-x.from)*n], tile[((row-y.start)*columns+x.from-x.start)*n:])
	}
}
