package boxes

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

// An object teaches its classes and objectness, background only objectness, and what may be an unsought object only the sought classes.
func TestAnchorLoss(t *testing.T) {
	const step = 1.0 / 1024
	criterion, logits := pyramidCriterion{classes: 2}, []float32{3, 5, 0, 0, 0, 0, 0.5}
	for name, c := range map[string]struct {
		lesson   lesson
		unsought []bool
		taught   []int
	}{
		"object":     {lesson{class: 1, certainty: 1, piece: &scene.Piece{}, iou: 0.8}, nil, []int{0, 1, 6}},
		"background": {lesson{}, nil, []int{6}},
		"unsought":   {lesson{}, []bool{false, true}, []int{0}},
	} {
		at := func(k int, offset float32) (float64, []float32) {
			moved, gradient := slices.Clone(logits), make([]float32, len(logits))
			moved[k] += offset
			return criterion.anchorLoss(&c.lesson, c.unsought, moved, gradient, 1), gradient
		}
		_, gradient := at(0, 0)
		for k, got := range gradient {
			above, _ := at(k, step)
			below, _ := at(k, -step)
			if slope, taught := (above-below)/(2*step), slices.Contains(c.taught, k); taught != (got != 0) || taught && math.Abs(slope-float64(got)) > 1e-5 {
				t.Errorf("%s: derivative %d is %v, and the slope %v", name, k, got, slope)
			}
		}
	}
}

// Descending the loss from a blank map leads to a map that decodes to the objects, whatever their sizes. A doubtful place stays as it was.
func TestPyramidLearnsWhatDecodeReads(t *testing.T) {
	const side, classes = 6, 2
	objects := []object{
		{0, target.Rect{0.05, 0.3, 0.65, 0.95}, false, 1},
		{1, target.Rect{0.6, 0.1, 0.95, 0.4}, false, 1},
		{1, target.Rect{0.8, 0.7, 0.9, 0.85}, false, 1},
		{0, target.Rect{0, 0, 0.2, 0.2}, true, 1},
	}
	piece := scene.Piece{Area: scene.Whole, ToImage: scene.Transform{Scale: scene.Point{X: 1, Y: 1}}, Label: newLabel(objects, classes)}
	m := task.Map{Rows: side, Columns: side, Channels: anchor.Pyramid.Channels(classes)}
	m.Values = make([]float32, side*side*m.Channels)
	c, gradient := Task{}.Criterion(scene.Settings{Stride: anchor.PyramidStride}), slices.Clone(m.Values)
	for step := range 200 {
		c.Evaluate([]scene.Scene{{piece}}, []task.Map{m}, gradient, scene.Parts{Labelled: 1})
		for i, g := range gradient {
			m.Values[i] -= float32(200-step) / 2000 * g / (max(g, -g) + 1e-12)
		}
	}
	found := Decode(&m, classes, Threshold)
	for _, o := range objects[:3] {
		if len(found) != 3 || !slices.ContainsFunc(found, func(f Found) bool { return f.Class == o.class && f.Box.IoU(o.box) > 0.95 }) {
			t.Errorf("want %v among three boxes, got %v", o, found)
		}
	}
	if corner := m.Cell(0, 0); slices.Min(corner) != 0 || slices.Max(corner) != 0 {
		t.Errorf("the doubtful cell has become %v", corner)
	}
}
