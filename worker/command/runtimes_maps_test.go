//go:build runtimes

package command

import (
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/masks"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmaps"
)

// These print what the usage does.
const (
	inImageSegmenter = `
import mediapipe as mp
vision = mp.tasks.vision
options = vision.ImageSegmenterOptions(mp.tasks.BaseOptions("model.tflite"), output_category_mask=True)
with vision.ImageSegmenter.create_from_options(options) as segmenter:
    mask = segmenter.segment(mp.Image.create_from_file("image.png")).category_mask.numpy_view()
    print({name: float((mask == i).mean()) for i, name in enumerate(segmenter.labels)})
`
	inObjectDetector = `
import mediapipe as mp
with mp.tasks.vision.ObjectDetector.create_from_model_path("model.tflite") as detector:
    for found in detector.detect(mp.Image.create_from_file("image.png")).detections:
        box = found.bounding_box
        for kind in found.categories:  # it merges equal boxes
            print(kind.category_name, kind.score, box.origin_x, box.origin_y, box.origin_x + box.width, box.origin_y + box.height)
`
)

// eachRuntime runs the usage of a student's files and the code for MediaPipe, and hands on what they print.
func eachRuntime(t *testing.T, s testmaps.Student, mediaPipe string, targets []string, check func(t *testing.T, out string, exact bool)) {
	for _, name := range targets {
		t.Run(name, func(t *testing.T) {
			target, precision, _ := strings.Cut(name, " ")
			folder, file := album(t, map[string][]byte{"image.png": s.PNG}), map[bool]string{true: "model.tflite", false: "s.onnx"}[target == "tflite"]
			usage := exportOf(t, s.Folder, "--for", target, "--precision", precision, "--images", folder, "--out", filepath.Join(folder, file)).Usage
			testfile.Write(t, filepath.Join(folder, "image.jpg"), s.PNG)
			check(t, python(t, folder, usage), precision == "float32")
			if target == "tflite" {
				check(t, python(t, folder, mediaPipe), precision == "float32")
			}
		})
	}
}

var mapTargets = []string{" float32", "onnxruntime float32", "onnxruntime float16", "onnxruntime int8", "tflite float32", "tflite float16", "tflite int8"}

func TestRuntimesMasks(t *testing.T) {
	s := testmaps.New(t, "masks", "mobilenet_v3_small")
	want := masks.Task{}.Predict(task.Outputs{Names: testmaps.Classes, Map: s.Map}, task.Options{}).(masks.Prediction)
	eachRuntime(t, s, inImageSegmenter, append(mapTargets, "opencv float32"), func(t *testing.T, out string, exact bool) {
		var got map[string]float64
		testfile.JSON(t, []byte(strings.ReplaceAll(out, "'", `"`)), &got)
		for name, area := range want.Areas {
			if math.Abs(got[name]-area) > map[bool]float64{true: 0.001, false: 0.04}[exact] {
				t.Errorf("areas %v, want %v", got, want.Areas)
			}
		}
	})
}

func TestRuntimesBoxes(t *testing.T) {
	s := testmaps.New(t, "boxes", "mobilenet_v3_small")
	want := boxes.Task{}.Predict(task.Outputs{Names: testmaps.Classes, Map: s.Map}, task.Options{}).(boxes.Prediction).Boxes
	eachRuntime(t, s, inObjectDetector, mapTargets, func(t *testing.T, out string, exact bool) {
		lines, same := strings.Split(out, "\n"), 0
		for _, line := range lines {
			var got boxes.Detection
			if _, err := fmt.Sscan(line, &got.Class, &got.Score, &got.Box[0], &got.Box[1], &got.Box[2], &got.Box[3]); err != nil {
				t.Fatalf("%q: %v", line, err)
			}
			for _, w := range want { // MediaPipe gives whole pixels
				if w.Class == got.Class && w.Box.IoU(got.Box) > 0.5 && (!exact || math.Abs(w.Score-got.Score) < 1e-4) {
					same++
					break
				}
			}
		}
		if t.Logf("%d of %d boxes are among the %d", same, len(lines), len(want)); exact && (same != len(want) || same != len(lines)) || 4*same < 3*max(len(want), len(lines)) {
			t.Errorf("%s\nwant %v", out, want)
		}
	})
}

// No box is a result like any other.
func TestRuntimesWithoutBoxes(t *testing.T) {
	s := testmaps.New(t, "boxes", "mobilenet_v3_small")
	for target, file := range map[string]string{"onnxruntime": "s.onnx", "tflite": "model.tflite"} {
		folder := album(t, map[string][]byte{"image.jpg": s.PNG})
		if out := python(t, folder, exportOf(t, s.Folder, "--for", target, "--threshold", "0.9999", "--out", filepath.Join(folder, file)).Usage); out != "" {
			t.Errorf("%s: %s", target, out)
		}
	}
}
