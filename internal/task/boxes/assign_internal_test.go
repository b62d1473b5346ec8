package boxes

import (
	"math"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

// The gradient agrees with central differences, for boxes that overlap, nest and lie apart.
func TestOverlapLoss(t *testing.T) {
	const step = 1.0 / 4096
	r, truth, scratch := random.New(random.PurposeTest, 1), target.Rect{2.5, 1.5, 6.5, 5.5}, make([]float32, 4)
	if loss := overlapLoss(make([]float32, 4), 3, 4, truth, scratch, 1); math.Abs(loss) > 1e-12 {
		t.Errorf("the true box has the loss %v", loss)
	}
	for range 50 {
		v, gradient := make([]float32, 4), make([]float32, 4)
		for k := range v {
			v[k] = float32(0.7 * r.Normal())
		}
		overlapLoss(v, 3, 4, truth, gradient, 1)
		for k := range v {
			at := func(offset float32) float64 {
				moved := [4]float32(v)
				moved[k] += offset
				return overlapLoss(moved[:], 3, 4, truth, scratch, 1)
			}
			if want := (at(step) - at(-step)) / (2 * step); math.Abs(want-float64(gradient[k])) > 2e-3 {
				t.Errorf("derivative %d at %v is %v, want %v", k, v, gradient[k], want)
			}
		}
	}
}

// The cell whose box is right gets the full score, although others are nearer to the centre. An object smaller than a cell is learned too.
func TestAssignmentFollowsTheBoxes(t *testing.T) {
	const side = 16
	logits := task.Map{Rows: side, Columns: side, Channels: 5, Values: make([]float32, side*side*5)}
	copy(logits.Cell(4, 5)[1:], []float32{-0.5 / anchor.Unit, -1.5 / anchor.Unit, math.Ln2, math.Ln2})
	objects := []object{{box: target.Rect{0, 0, 0.5, 0.5}, certainty: 1}, {box: target.Rect{0.755, 0.755, 0.765, 0.765}, certainty: 1}}
	piece := scene.Piece{Area: scene.Whole, ToImage: scene.Transform{Scale: scene.Point{X: 1, Y: 1}}, Label: newLabel(objects, 1)}
	c := &criterion{Aligned: true}
	c.Evaluate([]scene.Scene{{piece}}, []task.Map{logits}, make([]float32, len(logits.Values)), scene.Parts{Labelled: 1})
	if right, central, outside, tiny := c.wanted[4*side+5], c.wanted[4*side+4], c.wanted[4*side+8], c.wanted[12*side+12]; right < 0.999 || central > 0.2 || outside != 0 || tiny < 0.05 {
		t.Errorf("the targets are %v for the right box, %v at the centre, %v outside, and %v for the tiny object", right, central, outside, tiny)
	}
}
