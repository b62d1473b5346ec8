package train

import (
	"slices"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/internal/task/objective"
	"pupil/internal/task/scene"
)

// TestPatchesFollowThePieces: the view has 2 x 2 cells. Its top row is a mirrored image, below which are empty space and an image without answers.
func TestPatchesFollowThePieces(t *testing.T) {
	answers := &task.Map{Rows: 1, Columns: 2, Channels: 2, Values: []float32{-1, 10, -1, 20}} // a kind and a component
	view := scene.Scene{
		{Area: scene.Whole, ToImage: scene.Transform{Scale: scene.Point{X: -1, Y: 2}, Shift: scene.Point{X: 1}}, Answers: answers},
		{Area: target.Rect{0.5, 0.5, 1, 1}, ToImage: scene.Transform{Scale: scene.Point{X: 1, Y: 1}}},
	}
	l, pair := patchLane{shape: graph.Shape{H: 2, W: 2, C: 1}, offsets: make([]int, objective.SampledCells)}, sampledPair(1, 1)
	l.sample(pair, []scene.Scene{view}, []float32{1, 2, 3, 4})
	rows, got := make([]float64, objective.SampledCells), []float32{9, 9, 9, 9}
	for i := range rows {
		rows[i] = (100 + pair.Teacher[i] + pair.Student[i]) / (objective.SampledCells / 4)
	}
	l.spread(got, rows)
	if want := []float32{121, 112, 0, 0}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
