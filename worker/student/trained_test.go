package student_test

import (
	"image"
	"image/color"
	"image/draw"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

func openDetector(t *testing.T, data []byte) (*student.Model, error) {
	file := filepath.Join(t.TempDir(), "best.onnx")
	testfile.Write(t, file, data)
	return student.Open(t.Context(), file)
}

// spotted returns the boxes in a wide image with one blue square, which the network sees at half of its size and padded.
func spotted(t *testing.T, p *student.Predictor) (found []boxes.Detection) {
	photo := image.NewRGBA(image.Rect(0, 0, 192, 128))
	draw.Draw(photo, photo.Rect, image.NewUniform(color.Gray{128}), image.Point{}, draw.Src)
	draw.Draw(photo, image.Rect(110, 30, 154, 74), image.NewUniform(color.RGBA{60, 90, 220, 255}), image.Point{}, draw.Src)
	set := images.FromFunc(1, func(int) ([]byte, error) { return testfile.PNG(t, photo), nil })
	if err := p.Results(t.Context(), set, student.StreamConfig{}).Each(func(r student.Result) error {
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
			p.Classifier, _, err = m.Describe(t.Context(), student.Words{Classes: []string{"dog's bowl", class}, Descriptions: map[string][]string{class: sources}})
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
