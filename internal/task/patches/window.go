package patches

import (
	"math"
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// Window is where a student's view lies in its teacher's. Coordinates are x and y, in fractions of the teacher's view.
type Window struct {
	corner       [2]float64 // the student's top left
	across, down [2]float64 // from there to the student's top right and bottom left
}

// NewWindow returns the window of two views, given where both show any point of their image.
func NewWindow(locate func(x, y float64) (inTeacher, inStudent [2]float64)) (w Window) {
	t0, s0 := locate(0, 0)
	tx, sx := locate(1, 0)
	ty, sy := locate(0, 1)
	a, b, c, d := sx[0]-s0[0], sy[0]-s0[0], sx[1]-s0[1], sy[1]-s0[1]
	determinant := float64(a*d) - float64(b*c)
	for k := range w.corner {
		x, y := tx[k]-t0[k], ty[k]-t0[k]
		w.across[k] = (float64(x*d) - float64(y*c)) / determinant
		w.down[k] = (float64(y*a) - float64(x*b)) / determinant
		w.corner[k] = t0[k] - float64(w.across[k]*s0[0]) - float64(w.down[k]*s0[1])
	}
	return w
}

// at returns the place of a point of the student's view.
func (w Window) at(x, y float64) (float64, float64) {
	return w.corner[0] + float64(x*w.across[0]) + float64(y*w.down[0]), w.corner[1] + float64(x*w.across[1]) + float64(y*w.down[1])
}

// Sample writes a map of side x side cells, each with the mean of the part of a teacher's map that lies under that cell. Its mean square is
// scaled to 1, or else a plain background, whose patches agree, would count most. A cell that the teacher has not seen gets zeros.
func (w Window) Sample(cells []float32, side int, teacher []float32, g Grid, ws *kernel.Workspace) {
	const points = 8 // along each side of a cell, which measure its overlaps
	from, fine := g.Side*g.Side, side*points
	shares := make([]float32, side*side*from)
	for row := range fine {
		for column := range fine {
			x, y := w.at((float64(column)+0.5)/float64(fine), (float64(row)+0.5)/float64(fine))
			if x, y = x*float64(g.Side), y*float64(g.Side); min(x, y) >= 0 && max(x, y) < float64(g.Side) {
				shares[(row/points*side+column/points)*from+int(y)*g.Side+int(x)] += 1.0 / (points * points)
			}
		}
	}
	kernel.Gemm(false, false, side*side, g.Channels, from, shares, from, teacher, g.Channels, false, cells, g.Channels, ws)
	for cell := range slices.Chunk(cells, g.Channels) {
		if square := vector.Dot(cell, cell); square > 0 {
			factor := math.Sqrt(float64(g.Channels) / square)
			for k, v := range cell {
				cell[k] = float32(float64(v) * factor)
			}
		}
	}
}
