package model

import (
	"testing"

	"pupil/internal/task"
)

func TestTilesCoverEachPixelOnceWithContext(t *testing.T) {
	for pixels := 1.0; pixels < 9000; pixels += 29 {
		a, covered := newAxis(pixels), 0
		if a.tile > largestTile || a.tile%32 != 0 || a.length%32 != 0 || (len(a.spans) == 1) != (a.length <= largestTile) {
			t.Fatalf("%v pixels: %+v", pixels, a)
		}
		for _, s := range a.spans {
			before, after := s.from-s.start, s.start+a.tile-s.to
			if s.from != covered || s.from%8 != 0 || before < min(s.from, tileOverlap/2) || after < min(a.length-s.to, tileOverlap/2) || s.start+a.tile > a.length {
				t.Fatalf("%v pixels: %+v", pixels, a)
			}
			covered = s.to
		}
		if covered != a.length {
			t.Fatalf("%v pixels: %+v", pixels, a)
		}
	}
}

func TestStitchPutsEachCellInItsPlace(t *testing.T) {
	const stride = 8
	across, down := newAxis(2000), newAxis(1100)
	whole := &task.Map{Rows: down.length / stride, Columns: across.length / stride, Channels: 2}
	whole.Values = make([]float32, whole.Rows*whole.Columns*2)
	for _, y := range down.spans {
		for _, x := range across.spans {
			var tile []float32
			for row := range down.tile / stride {
				for column := range across.tile / stride {
					tile = append(tile, float32(y.start/stride+row), float32(x.start/stride+column))
				}
			}
			stitch(whole, tile, across.tile/stride, x.in(stride), y.in(stride))
		}
	}
	for i := range whole.Rows * whole.Columns {
		if row, column := i/whole.Columns, i%whole.Columns; [2]float32(whole.Cell(row, column)) != [2]float32{float32(row), float32(column)} {
			t.Fatalf("cell %d, %d came from %v", row, column, whole.Cell(row, column))
		}
	}
}
