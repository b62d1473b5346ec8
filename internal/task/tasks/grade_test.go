package tasks_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// Each task grades a right answer, a partly right one and a wrong one as worked out here by hand.
func TestGrades(t *testing.T) {
	const sure = 30 // a logit
	halves := func(left, right float32) task.Outputs {
		return task.Outputs{Names: []string{"a", "b"}, Map: &task.Map{Rows: 1, Columns: 2, Channels: 2, Width: 2, Height: 1, Values: []float32{0, left, 0, right}}}
	}
	cells := func(left, right float32) task.Outputs { // each has a box of its own size
		size := float32(-math.Log(4))
		return task.Outputs{Names: []string{"a"}, Map: &task.Map{
			Rows: 1, Columns: 2, Channels: 5, Width: 20, Height: 10, Values: []float32{left, 0, 0, size, size, right, 0, 0, size, size},
		}}
	}
	bin := func(k int) task.Outputs {
		out := task.Outputs{Names: []string{"0", "1", "2", "3", "4", "5", "6", "7", "8"}, Logits: make([]float64, 9)}
		out.Logits[k] = sure
		return out
	}
	abc := func(logits ...float64) task.Outputs {
		return task.Outputs{Names: []string{"a", "b", "c"}, Logits: logits}
	}
	type want struct {
		out         task.Outputs
		right, loss float64
	}
	cases := map[string]struct {
		truth task.Truth
		wants []want
	}{
		"classes": {task.Truth{Class: "a"}, []want{{abc(sure, 0, 0), 1, 0}, {abc(0, 0, -sure), 1, 0.5}, {abc(0, sure, 0), 0, 2}}},
		"tags": {
			task.Truth{Target: target.Tagging{Yes: []string{"a"}, Unknown: []string{"c"}}.Encode()},
			[]want{{abc(sure, -sure, sure), 1, 0}, {abc(sure, sure, 0), 0.5, 1}, {abc(-sure, sure, 0), 0, 2}},
		},
		"number": {task.Truth{Target: "2"}, []want{{bin(2), 1, 0}, {bin(3), 0.5, 0.75}, {bin(8), 0, 4.5}}},
		"masks": {
			task.Truth{Target: target.Mask{Width: 2, Height: 1, Classes: []string{"a", "b"}, Pixels: []uint8{0, 1}}.Encode()},
			[]want{{halves(-sure, sure), 1, 0}, {halves(sure, sure), 0.25, 1}, {halves(sure, -sure), 0, 2}},
		},
		"boxes": {
			task.Truth{Target: target.Objects{Boxes: []target.Box{{Class: "a", Box: target.Rect{0, 0, 0.5, 1}}}}.Encode()},
			[]want{{cells(sure, -sure), 1, 0}, {cells(sure, sure), 2. / 3, 1}, {cells(-sure, sure), 0, 2}},
		},
	}
	for _, each := range tasks.All {
		c, ok := cases[each.Name()]
		if !ok {
			t.Errorf("%s has no case", each.Name())
		}
		for i, w := range c.wants {
			predicted := w.out
			predicted.Logits = slices.Clone(w.out.Logits)
			g, err := each.Grade(each.Predict(predicted, task.Options{Top: 1}), w.out, c.truth)
			if err != nil || math.Abs(g.Right-w.right) > 1e-6 || math.Abs(g.Loss-w.loss) > 1e-6 || g.Answer == "" {
				t.Errorf("%s, answer %d: %+v, %v; want %v right and a loss of %v", each.Name(), i, g, err, w.right, w.loss)
			}
		}
	}
}
