package boxes

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/task"
	"pupil/internal/tools/testfile"
)

var kinds = []string{"a", "b", "c"}

// see shows a scorer a square image of 128 pixels.
func see(t *testing.T, s task.Scorer, ranked []Found, labels ...target.Box) {
	t.Helper()
	if err := s.Add(NewPrediction(ranked, kinds, 128, 128, Threshold), task.Truth{Target: target.Objects{Boxes: labels}.Encode()}); err != nil {
		t.Fatal(err)
	}
}

func TestScoreAgainstPycocotools(t *testing.T) {
	var cases []struct {
		Images   []struct{ Labels, Found [][6]float64 }
		AP, AP50 float64
		Classes  []float64
	}
	testfile.JSON(t, testfile.Read(t, "testdata/coco.json"), &cases)
	rect := func(row [6]float64) target.Rect { return target.Rect(row[2:]).Scaled(1.0/128, 1.0/128) }
	for n, c := range cases {
		s := Task{}.NewScorer()
		for _, image := range c.Images {
			var labels []target.Box
			var ranked []Found
			for _, row := range image.Labels {
				labels = append(labels, target.Box{Class: kinds[int(row[0])], Crowd: row[1] == 1, Box: rect(row)})
			}
			for _, row := range image.Found {
				ranked = append(ranked, Found{int(row[0]), row[1] / 100, rect(row)})
			}
			see(t, s, ranked, labels...)
		}
		score := s.Score()
		d := score.Details.(Details)
		for i, pair := range [][2]float64{{score.Value, c.AP50}, {d.AP, c.AP}, {d.Classes[0].AP50, c.Classes[0]}, {d.Classes[1].AP50, c.Classes[1]}} {
			if math.Abs(pair[0]-pair[1]) > 1e-12 || len(d.Classes) != 2 {
				t.Errorf("case %d, figure %d: %v, want %v", n, i, pair[0], pair[1])
			}
		}
	}
}

// grid returns n small objects, and a detection of each with some score.
func grid(n int, score float64) (ranked []Found, labels []target.Box) {
	for i := range n {
		x, y := float64(i%16)/16, float64(i/16)/16
		box := target.Rect{x, y, x + 0.05, y + 0.05}
		ranked, labels = append(ranked, Found{0, score, box}), append(labels, target.Box{Class: "a", Box: box})
	}
	return ranked, labels
}

func TestScoreOfManyObjects(t *testing.T) {
	s := Task{}.NewScorer()
	ranked, labels := grid(250, 0.9)
	see(t, s, ranked, append(labels, target.Box{Class: "fox", Box: target.Rect{0, 0, 1, 1}})...)
	score := s.Score()
	if notes := strings.Join(score.Notes, "\n"); score.Value != 1 || !strings.Contains(notes, "more than 100 objects") || !strings.Contains(notes, "not know them: fox") {
		t.Errorf("%+v", score)
	}
}

func TestScoreOfPointsAndCounts(t *testing.T) {
	s, point := Task{}.NewScorer(), target.Box{Class: "a", Box: target.Rect{0.4, 0.4, 0.6, 0.6}, Point: true}
	see(t, s, []Found{{0, 0.9, target.Rect{0.57, 0.49, 0.59, 0.51}}}, point)                                      // tiny, and near enough
	see(t, s, []Found{{0, 0.8, target.Rect{0.51, 0.4, 0.71, 0.6}}, {0, 0.7, target.Rect{0, 0, 0.1, 0.1}}}, point) // both too far
	d := s.Score().Details.(Details)
	if d.Recall != 0.5 || d.Precision != 1.0/3 || *d.Classes[0].CountError != 0.5 {
		t.Errorf("%+v", d)
	}
}

func TestScoreWithoutObjects(t *testing.T) {
	s := Task{}.NewScorer()
	see(t, s, nil)
	if score := s.Score(); score.Images != 0 || !strings.Contains(score.Text, "not measured") {
		t.Errorf("%+v", score)
	}
}

func TestCalibrateThreshold(t *testing.T) {
	for objects, want := range map[int]float64{9: Threshold, 10: 0.25, 40: 0.25} {
		s := Task{}.NewScorer()
		ranked, labels := grid(objects, 0.255)
		see(t, s, ranked, labels...)
		ranked, _ = grid(objects, 0.2)
		see(t, s, ranked)
		if got := Thresholds(s.(task.Calibrator).Calibrate(), 1)[0]; got != want {
			t.Errorf("%d objects: %v, want %v", objects, got, want)
		}
	}
}

func TestPredictKeepsFaintBoxesForTheScorer(t *testing.T) {
	m := &task.Map{Rows: 8, Columns: 16, Channels: 5, Values: make([]float32, 8*16*5), Width: 320, Height: 80}
	m.Cell(3, 3)[0], m.Cell(4, 12)[0] = -anchor.Prior, -anchor.Prior-1 // scores of 0.5 and 0.27; all others have 0.018
	predict := func(c task.Calibration, threshold float64) Prediction {
		return Task{}.Predict(task.Outputs{Names: kinds[:1], Map: m, Calibration: c}, task.Options{Threshold: threshold}).(Prediction)
	}
	p := predict(nil, 0)
	const want = `{"boxes":[{"class":"a","score":0.5,"box":[30,15,110,55]}],"counts":{"a":1}}`
	if got := strings.TrimSpace(string(testfile.Marshal(t, p))); got != want || len(p.ranked) != 2 || string(p.YOLO()) != "0 0.218750 0.437500 0.250000 0.500000\n" {
		t.Errorf("%s, of %d; %s", got, len(p.ranked), p.YOLO())
	}
	if calibrated, given := predict(task.Calibration{0.2}, 0), predict(task.Calibration{0.2}, 0.6); len(calibrated.Boxes) != 2 || len(given.Boxes) != 0 {
		t.Errorf("calibrated %v, with a threshold %v", calibrated.Boxes, given.Boxes)
	}
}

func TestUnsoughtClassIsNotScored(t *testing.T) {
	s, box := Task{}.NewScorer(), target.Rect{0.1, 0.1, 0.5, 0.5}
	see(t, s, []Found{{Class: 0, Score: 0.5, Box: box}}, target.Box{Class: "a", Box: box})
	truth := task.Truth{Target: target.Objects{Unsought: []string{"a"}}.Encode()}
	if err := s.Add(NewPrediction([]Found{{Class: 0, Score: 0.9, Box: box}}, kinds, 128, 128, Threshold), truth); err != nil {
		t.Fatal(err)
	}
	if d, _ := s.(*scorer).details(); d.Classes[0].AP50 != 1 || d.Precision != 1 {
		t.Errorf("%+v", d)
	}
}

func TestCalibrateByCount(t *testing.T) {
	label := func(objects int) string {
		return target.Objects{Boxes: slices.Repeat([]target.Box{{Class: "a", Box: target.Rect{0, 0, 1, 1}}}, objects)}.Encode()
	}
	found := []Found{{Score: 0.95}, {Score: 0.9}, {Score: 0.655}, {Score: 0.505}, {Score: 0.3}}
	unlabelled := slices.Repeat([]task.Prediction{NewPrediction(found, []string{"a"}, 1, 1, Threshold)}, 20)
	for want, labels := range map[float64][]string{
		0.8:       {label(1), label(1), label(1)},
		0.66:      {label(2), label(2), label(2), target.Unsought(label(9), []string{"b"})},
		0.51:      {label(1), label(2), label(4)},
		Threshold: {label(9), label(9), label(9)},
	} {
		if got := Thresholds(Task{}.CalibrateByCount(labels, unlabelled), 1)[0]; got != want {
			t.Errorf("%v, want %v", got, want)
		}
	}
}
