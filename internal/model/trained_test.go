package model_test

import (
	"image"
	"image/color"
	"image/draw"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/images"
	"pupil/internal/data/target"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task/boxes"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
)

func openDetector(t *testing.T, data []byte) (*model.Model, error) {
	file := filepath.Join(t.TempDir(), "best.onnx")
	testfile.Write(t, file, data)
	return inference.Open(t.Context(), file)
}

// spotted returns the boxes in a wide image with one blue square, which the network sees at half of its size and padded.
func spotted(t *testing.T, p *model.Predictor) (found []boxes.Detection) {
	photo := image.NewRGBA(image.Rect(0, 0, 192, 128))
	draw.Draw(photo, photo.Rect, image.NewUniform(color.Gray{128}), image.Point{}, draw.Src)
	draw.Draw(photo, image.Rect(110, 30, 154, 74), image.NewUniform(color.RGBA{60, 90, 220, 255}), image.Point{}, draw.Src)
	set := images.FromFunc(1, func(int) ([]byte, error) { return testfile.PNG(t, photo), nil })
	if err := p.Results(t.Context(), set, model.StreamConfig{}).Each(func(r model.Result) error {
		found = p.Predict(r).(boxes.Prediction).Boxes
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return found
}

func TestDetectorInONNX(t *testing.T) {
	for version, score := range map[int]float64{8: 1, 5: 0.75} {
		m, err := openDetector(t, testonnx.Spotter(version))
		if err != nil {
			t.Fatal(err)
		}
		p, err := m.OpenPredictor(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		expect := func(class string) {
			if got := spotted(t, p); len(got) != 1 || got[0].Class != class || got[0].Box != (target.Rect{110, 30, 154, 74}) || math.Abs(got[0].Score-score) > 0.01 {
				t.Errorf("the layout of YOLOv%d gives %v, want a %s", version, got, class)
			}
		}
		choose := func(class string, sources ...string) (err error) {
			p.Classifier, _, err = m.Describe(t.Context(), model.Words{Classes: []string{"dog's bowl", class}, Descriptions: map[string][]string{class: sources}})
			return err
		}
		expect("Square")
		for class, sources := range map[string][]string{"square": nil, "shape": {"disc", "square"}, "second": {"1"}} {
			if err := choose(class, sources...); err != nil {
				t.Fatal(err)
			}
			expect(class)
		}
		if err := choose("disc"); err != nil || len(spotted(t, p)) > 0 {
			t.Errorf("a class that was not chosen is found, or %v", err)
		}
		for _, sources := range [][]string{nil, {"disc", "cta"}, {"3"}, {"-2"}} {
			if err := choose("cat", sources...); err == nil || !strings.Contains(err.Error(), "disc, Square") {
				t.Errorf("cat=%v: %v", sources, err)
			}
		}
		if err := choose("dish", "2"); err == nil || !strings.Contains(err.Error(), "given to both") {
			t.Errorf("one class for two: %v", err)
		}
	}
}

func TestOtherDetectorsAreRefused(t *testing.T) {
	b := testonnx.New(1, 13, 1, 3, 32, 32)
	table := func(dims ...int) []byte {
		return testonnx.WithMetadata(b.File(b.Op("Reshape", b.Conv(testonnx.Input, 3, 6, 1, 8, 1), b.Ints(dims...))), "task", "detect")
	}
	for name, file := range map[string][]byte{
		"poses":              testonnx.WithMetadata(testonnx.Spotter(8), "task", "pose"),
		"a row for each box": table(1, 16, 6),
		"no pyramid":         table(1, 8, 12),
		"a map":              table(1, 6, 4, 4),
	} {
		if _, err := openDetector(t, file); err == nil || !strings.Contains(err.Error(), "--teacher RESULTS") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// configured opens a detector that has a config.json, and returns its predictor.
func configured(t *testing.T, data []byte, config string) *model.Predictor {
	folder := t.TempDir()
	testfile.Write(t, filepath.Join(folder, "model.onnx"), data)
	testfile.Write(t, filepath.Join(folder, "config.json"), []byte(config))
	m, err := inference.Open(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	p, err := m.OpenPredictor(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// The neighbouring anchors' boxes have an IoU of 0.69, so they stay both in Ultralytics and without suppression.
func TestMakersKeepNeighbours(t *testing.T) {
	for name, file := range map[string][]byte{"YOLOv8": testonnx.WithMetadata(testonnx.Spotter(8), "author", "Ultralytics"), "YOLOv10": testonnx.Spotter(10)} {
		if got := spotted(t, configured(t, file, "{}")); len(got) != 5 || got[0].Class != "Square" || got[0].Box != (target.Rect{110, 30, 154, 74}) {
			t.Errorf("%s: %v, want a square and its four neighbours", name, got)
		}
	}
}

// Every anchor of this network has the box from 8 to 24 pixels, so the box in the image shows the input's size.
func TestDetectorOfAnySize(t *testing.T) {
	b := testonnx.New(1, 13, 1, 3, 0, 0)
	cells := b.With("Conv", testonnx.A{"strides": []int{32, 32}}, testonnx.Input, b.Uniform(0, 0, 5, 3, 1, 1), b.Floats([]int{5}, 16, 16, 16, 500, 0.9))
	file := testonnx.WithMetadata(b.File(b.Op("Reshape", cells, b.Ints(1, 5, -1))), "task", "detect")
	usual, resized := configured(t, file, "{}"), configured(t, file, "{}")
	if err := resized.Model.Resize(96); err != nil || resized.Model.Resize(100) == nil {
		t.Fatalf("96 pixels give %v, or 100 are accepted", err)
	}
	for size, p := range map[float64]*model.Predictor{640: usual, 96: resized, 192: configured(t, file, `{"size": 192}`)} {
		if got := spotted(t, p); len(got) != 1 || math.Abs(got[0].Box[2]-24*192/size) > 0.01 {
			t.Errorf("at %g pixels: %v", size, got)
		}
	}
	if notes := strings.Join(usual.Model.Notes, " "); !strings.Contains(notes, "the default is 640 pixels") {
		t.Errorf("the size goes unsaid: %s", notes)
	}
}

// A config.json that spells out the usual input of YOLOX changes nothing, and one with the other order of colours does.
func TestYOLOXFollowsItsConfig(t *testing.T) {
	const unscaled = `{"normalize": {"mean": [0, 0, 0], "std": [0.00392157, 0.00392157, 0.00392157]}`
	file := testonnx.YOLOX(64, 96, 2)
	usual := configured(t, file, "{}")
	want := spotted(t, usual)
	if len(want) == 0 || !slices.Equal(usual.Classifier.Calibration(), []float64{0.25}) {
		t.Fatalf("%d boxes from a score of %v", len(want), usual.Classifier.Calibration())
	}
	near := func(a, b boxes.Detection) bool { return math.Abs(a.Score-b.Score) < 1e-6 }
	for config, same := range map[string]bool{unscaled + `, "bgr": true}`: true, unscaled + "}": false} {
		if slices.EqualFunc(spotted(t, configured(t, file, config)), want, near) != same {
			t.Errorf("with %s, the same scores: %t", config, !same)
		}
	}
}
