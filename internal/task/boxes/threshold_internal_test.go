package boxes

import (
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/task"
)

var (
	abcd        = []string{"a", "b", "c", "d"}
	left, right = target.Rect{0, 0, 0.4, 1}, target.Rect{0.6, 0, 1, 1}
)

// The classes b and c are equally faint, but c has too few objects to leave the common threshold, and d has none.
func TestEachClassGetsItsThreshold(t *testing.T) {
	s := newScorer()
	for class, c := range []struct {
		images       int
		right, wrong float64
	}{{40, 0.9, 0.595}, {20, 0.305, 0.1}, {2, 0.305, 0.1}} {
		truth := task.Truth{Target: target.Objects{Boxes: []target.Box{{Class: abcd[class], Box: left}}}.Encode()}
		for range c.images {
			if err := s.Add(NewPrediction([]Found{{class, c.right, left}, {class, c.wrong, right}}, abcd, 100, 100, Threshold), truth); err != nil {
				t.Fatal(err)
			}
		}
	}
	c := s.Calibrate()
	if !slices.Equal(c, []float64{0.6, 0.3, 0.6, 0.6}) || (Task{}).Check(abcd, c) != nil || (Task{}).Check(abcd[:3], c) == nil {
		t.Fatalf("thresholds %v", c)
	}
	found := []Found{{0, 0.7, left}, {0, 0.5, right}, {1, 0.35, left}}
	if p := NewPrediction(found, abcd, 100, 100, c...); !slices.Equal(p.Found(), []Found{found[0], found[2]}) || p.Boxes[1].Class != "b" || len(p.ranked) != 3 {
		t.Errorf("%+v", p)
	}
}

func TestCountsRaiseOnlyTheClassWithTooManyBoxes(t *testing.T) {
	label := target.Objects{Boxes: []target.Box{{Class: "a", Box: left}, {Class: "b", Box: right}}}.Encode()
	p := NewPrediction([]Found{{0, 0.9, left}, {0, 0.695, right}, {1, 0.495, right}}, abcd[:3], 1, 1, Threshold)
	got := Task{}.CalibrateByCount(slices.Repeat([]string{label}, 10), slices.Repeat([]task.Prediction{p}, 20))
	if !slices.Equal(got, []float64{0.6, 0.45, 0.5}) { // half way from the common 0.5 to 0.7 and 0.4
		t.Errorf("thresholds %v", got)
	}
}

func TestTooFewObjectsAreReported(t *testing.T) {
	labels := slices.Repeat([]string{target.Objects{Boxes: []target.Box{{Class: "a", Box: left}, {Class: "a", Box: right, Crowd: true}}}.Encode()}, 10)
	if few, enough := uncalibrated(labels[:9]), uncalibrated(labels); !strings.HasSuffix(few, "have 9") || enough != "" {
		t.Errorf("%q, %q", few, enough)
	}
	if got := describeThresholds(abcd, nil, "validation images"); !strings.Contains(got, "10 or more objects in the validation images") {
		t.Error(got)
	}
}
