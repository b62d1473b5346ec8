package detector_test

import (
	"slices"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
	"pupil/internal/task/detector"
)

// Merged classes give an object one box. A faint box is doubtful, and a class that the detector lacks is not taught as absent.
func TestTrainedTeaches(t *testing.T) {
	finder, err := detector.NewTrained([]string{"car", "truck", "cat", "dog"}, []string{"vehicle", "dog", "fox"}, map[string][]string{"vehicle": {"car", "truck"}})
	if err != nil {
		t.Fatal(err)
	}
	left, right, heap := target.Rect{0, 0, 0.5, 1}, target.Rect{0.5, 0, 1, 1}, detector.Heap{Finder: finder}
	heap.Add(7, boxes.List([]boxes.Found{{Class: 2, Score: 1, Box: right}, {Class: 1, Score: 0.9375, Box: left}, {Score: 0.5, Box: left}, {Class: 3, Score: 0.28, Box: right}}))
	survey := heap.Survey()
	if survey[0].Threshold != 0.3125 || survey[0].Clearest < detector.Visible || survey[1].Clearest > 0 {
		t.Errorf("%+v", survey)
	}
	want := target.Objects{Boxes: []target.Box{{Class: "vehicle", Box: left}, {Class: "dog", Box: right, Crowd: true}}, Unsought: []string{"fox"}}
	if got := heap.Targets(slices.Repeat([]float64{survey[0].Threshold}, 3))[7]; got != want.Encode() {
		t.Errorf("%s, want %s", got, want.Encode())
	}
	if finder.Require([]string{"dog"}) != nil || finder.Require([]string{"fox"}) == nil {
		t.Error("only the fox is missing")
	}
}
