package boxfile_test

import (
	"testing"

	"pupil/internal/data/annotation"
	"pupil/internal/data/target"
	"pupil/internal/task/boxfile"
)

// A score of 0.45 is sure unless the detector's scores saturate, and a box that overlaps a better one by more than half never is.
func TestSureBoxesFollowTheDetectorsRange(t *testing.T) {
	for best, want := range map[float64]int{0.6: 2, 0.9: 2, 0.999: 1} {
		l, err := boxfile.Judge(&annotation.Detections{Images: []annotation.Detected{{Boxes: []annotation.Detection{
			{Class: "a", Score: 0.45, Box: target.Rect{0.6, 0, 1, 1}},
			{Class: "a", Score: best, Box: target.Rect{0, 0, 0.4, 1}},
			{Class: "a", Score: best - 0.01, Box: target.Rect{0.1, 0, 0.5, 1}},
		}}}}, boxfile.Choice{})
		if err != nil {
			t.Fatal(err)
		}
		if o, err := target.DecodeObjects(l.Sample()[0]); len(o.Boxes) != want {
			t.Errorf("beside %v: %v, %v", best, o, err)
		}
	}
}
