package boxfile_test

import (
	"testing"

	"pupil/internal/data/annotation"
	"pupil/internal/data/target"
	"pupil/internal/task/boxfile"
)

// A score of 0.45 is sure unless the detector's scores saturate, and a box that overlaps a far better one by more than half never is.
func TestSureBoxesFollowTheDetectorsRange(t *testing.T) {
	for best, want := range map[float64]int{0.6: 2, 0.9: 2, 0.999: 1} {
		l, err := boxfile.Judge(&annotation.Detections{Images: []annotation.Detected{{Boxes: []annotation.Detection{
			{Class: "a", Score: 0.45, Box: target.Rect{0.6, 0, 1, 1}},
			{Class: "a", Score: best, Box: target.Rect{0, 0, 0.4, 1}},
			{Class: "a", Score: best - 0.2, Box: target.Rect{0.1, 0, 0.5, 1}},
		}}}}, boxfile.Choice{})
		if err != nil {
			t.Fatal(err)
		}
		if o, err := target.DecodeObjects(l.Sample()[0]); len(o.Boxes) != want {
			t.Errorf("beside %v: %v, %v", best, o, err)
		}
	}
}

func TestObjectsOfATrainedDetector(t *testing.T) {
	type found = []annotation.Detection
	box := func(class string, score, left, right float64) annotation.Detection {
		return annotation.Detection{Class: class, Score: score, Box: target.Rect{left, 0, right, 1}}
	}
	merged := boxfile.Choice{Classes: []string{"c"}, Sources: map[string][]string{"c": {"a", "b"}}}
	for name, c := range map[string]struct {
		others found
		stated float64
		choice boxfile.Choice
		want   int
	}{
		"in front":       {others: found{box("a", 0.6, 0.1, 0.2)}, want: 2},
		"side by side":   {others: found{box("a", 0.88, 0.1, 0.5)}, want: 2},
		"repeated":       {others: found{box("a", 0.88, 0.01, 0.4)}, want: 1},
		"two classes":    {others: found{box("b", 0.88, 0, 0.4)}, want: 2},
		"merged classes": {others: found{box("b", 0.88, 0, 0.4)}, choice: merged, want: 1},
		"a weak class":   {others: found{box("b", 0.47, 0.5, 0.6), box("b", 0.17, 0.7, 0.8)}, want: 2},
		"stated":         {others: found{box("a", 0.7, 0.5, 0.6)}, stated: 0.8, want: 1},
	} {
		l, err := boxfile.Judge(&annotation.Detections{Threshold: c.stated, Images: []annotation.Detected{{Boxes: append(c.others, box("a", 0.9, 0, 0.4))}}}, c.choice)
		if err != nil {
			t.Fatal(err)
		}
		if o, err := target.DecodeObjects(l.Sample()[0]); len(o.Boxes) != c.want {
			t.Errorf("%s: %v, %v", name, o, err)
		}
	}
}
