package boxes

import (
	"math"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

// learner is a cell that learns an object.
type learner struct {
	cell int
	fit  float64
}

// assign is bump with task-aligned targets (Feng et al., 2021). A cell's share in an object grows with its nearness to the centre and with the overlap of its
// own box, and the best cell's score learns how good the best box is. So the suppression of overlaps keeps the boxes that fit. The targets pass no gradient.
func (c *criterion) assign(logits *task.Map, cells []cell, wanted []float64, p *scene.Piece, o object) float64 {
	const (
		spread, narrowest = 0.2, 0.8 // wider than a fixed bump, since the overlaps narrow it
		leastIoU          = 0.01     // so that an object is learned before any box touches it
	)
	centre, deviation := middle(o.box), scene.Point{X: max(spread*o.box.Width(), narrowest), Y: max(spread*o.box.Height(), narrowest)}
	reach := target.Rect{min(o.box[0], centre.X-1), min(o.box[1], centre.Y-1), max(o.box[2], centre.X+1), max(o.box[3], centre.Y+1)}
	var bestFit, bestIoU, sum float64
	c.learners = c.learners[:0]
	eachCell(reach, c.side, func(i int, at scene.Point) {
		if cells[i].piece != p {
			return
		}
		row, column := i/c.side, i%c.side
		x, y := (at.X-centre.X)/deviation.X, (at.Y-centre.Y)/deviation.Y
		iou := max(boxOf(logits.Cell(row, column)[c.classes:], row, column).IoU(o.box), leastIoU)
		fit := float64(elementary.Exp(-(float64(x*x)+float64(y*y))/2) * iou * iou)
		c.learners, bestFit, bestIoU, sum = append(c.learners, learner{i, fit}), max(bestFit, fit), max(bestIoU, iou), sum+fit
	})
	if len(c.learners) == 0 {
		return 0
	}
	mass, top := sum/bestFit, o.certainty*math.Sqrt(bestIoU)
	for _, l := range c.learners {
		height, score := l.fit/bestFit, &wanted[l.cell*c.classes+o.class]
		if *score = max(*score, float64(top*height)); height > cells[l.cell].height {
			cells[l.cell] = cell{p, math.Sqrt(usualMass / mass), height, o.box}
		}
	}
	return math.Sqrt(usualMass * mass)
}

// overlapLoss returns 1 less the generalised IoU (Rezatofighi et al., 2019) of a cell's box with the true one, and writes a multiple of the gradient.
func overlapLoss(v []float32, row, column int, truth target.Rect, gradient []float32, factor float64) float64 {
	box := boxOf(v, row, column)
	var own, common, hull [2]float64 // sides
	for axis := range 2 {
		own[axis] = box[axis+2] - box[axis]
		common[axis] = max(0, min(box[axis+2], truth[axis+2])-max(box[axis], truth[axis]))
		hull[axis] = max(box[axis+2], truth[axis+2]) - min(box[axis], truth[axis])
	}
	shared, enclosed := float64(common[0]*common[1]), float64(hull[0]*hull[1])
	union := float64(own[0]*own[1]) + float64(truth.Area()) - shared
	byUnion := shared/(union*union) - 1/enclosed
	byShared, byEnclosed := -1/union-byUnion, union/(enclosed*enclosed)
	for axis := range 2 { // x, which v has second
		outward := func(beyond bool) float64 { // the derivative by an edge that moves away from the centre
			slope := float64(byUnion * own[1-axis])
			if beyond {
				slope += float64(byEnclosed * hull[1-axis])
			} else if common[axis] > 0 {
				slope += float64(byShared * common[1-axis])
			}
			return slope
		}
		before, after := outward(box[axis] < truth[axis]), outward(box[axis+2] > truth[axis+2])
		gradient[1-axis] = float32(factor * anchor.Unit * (after - before))
		gradient[3-axis] = float32(factor * own[axis] / 2 * (after + before))
	}
	return 2 - shared/union - union/enclosed
}
