package train

import (
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/task/scene"
	"pupil/loss"
)

// patchLane pairs cells of a decoder's projection with the teacher's patch features at the same places of the images.
type patchLane struct {
	shape   graph.Shape // of the projection
	offsets []int       // of each row's cell in the batch's projections; -1: the teacher has not seen that place
	answer  []float64   // scratch
}

// sample fills a head of the loss. A place that the teacher has not seen gets zeros on both sides.
func (l *patchLane) sample(pair loss.Pair, scenes []scene.Scene, projections []float32) {
	clear(pair.Teacher)
	clear(pair.Student)
	n := l.shape.C
	eachSampled(len(scenes), l.shape, func(row, image, offset int, at scene.Point) {
		p := scenes[image].At(at)
		if at = p.ToImage.Apply(at); p.Answers == nil || !at.In(scene.Whole) {
			l.offsets[row] = -1
			return
		}
		l.offsets[row], l.answer = offset, slices.Grow(l.answer[:0], p.Answers.Channels)[:p.Answers.Channels]
		clear(l.answer)
		scene.Add(l.answer, p.Answers, at, 1)
		copy(pair.Teacher[row*n:], l.answer[len(l.answer)-n:])
		widen(pair.Student[row*n:], projections[offset:][:n])
	})
}

// spread writes the gradient of the projections, given that of the rows that were last sampled.
func (l *patchLane) spread(gradient []float32, rows []float64) {
	clear(gradient)
	for row, offset := range l.offsets {
		if offset < 0 {
			continue
		}
		for k, g := range rows[row*l.shape.C:][:l.shape.C] {
			gradient[offset+k] += float32(g)
		}
	}
}
