//go:build exports

package testcluster_test

import (
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/net/encode"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmaps"
)

const yoloInOpenCV = `
import cv2, sys
net = cv2.dnn.readNetFromONNX(sys.argv[1])
n = int(sys.argv[3])
net.setInput(cv2.dnn.blobFromImage(cv2.imread(sys.argv[2]).repeat(n, 0).repeat(n, 1), 1 / 255, swapRB=True))
output = net.forward()
output[:, :4] /= n
print(output.flatten().tolist())
`

// TestBoxesForYOLO: at each program's fixed threshold, the file has just the boxes that worker predict keeps at the classes' own.
func TestBoxesForYOLO(t *testing.T) {
	t.Parallel()
	const width, height = testmaps.Width, testmaps.Height
	for name, s := range map[string]testmaps.Student{"one stride": testmaps.New(t, target.Boxes, "mobilenet_v3_small"), "YOLOX": testmaps.YOLOX(t)} {
		e := newExportedMaps(t, s)
		want := boxes.Task{}.Predict(task.Outputs{Names: testmaps.Classes, Map: e.Map, Calibration: e.Calibrate(t, 0.4, 0.15, 0.6)}, task.Options{}).(boxes.Prediction).Found()
		openCV := func(times int) (file string, output []float32) {
			file = e.export("yolo", "float32", fmt.Sprint(times, ".onnx"), "--shape", fmt.Sprint(times*width, "x", times*height))
			out, err := exec.CommandContext(t.Context(), script(t, "opencv"), "-c", yoloInOpenCV, file, filepath.Join(e.images, "a.png"), fmt.Sprint(times)).CombinedOutput()
			if err != nil {
				t.Fatalf("%s: OpenCV: %v\n%s", name, err, out)
			}
			testfile.JSON(t, out, &output)
			return file, output
		}
		file, inOpenCV := openCV(1)
		_, halving := openCV(2)
		inRuntime := e.withPlanes(file, func(pixel []byte, plane int) float32 { return float32(pixel[plane]) / 255 })
		for runtime, output := range map[string][]float32{"OpenCV": inOpenCV, "OpenCV, with twice the pixels": halving, "ONNX Runtime": inRuntime} {
			for _, threshold := range []float64{0.25, 0.4, 0.5} {
				got := readYOLO(output, threshold)
				missed := func(w boxes.Found) bool {
					return !slices.ContainsFunc(got, func(g boxes.Found) bool { return g.Class == w.Class && g.Box.IoU(w.Box) > 0.99 })
				}
				if len(want) < 10 || len(got) != len(want) || slices.ContainsFunc(want, missed) {
					t.Errorf("%s in %s, from %v: %v, want %v", name, runtime, threshold, got, want)
				}
			}
		}
	}
}

// readYOLO reads an output [4 + classes, anchors].
func readYOLO(output []float32, threshold float64) (found []boxes.Found) {
	anchors := len(output) / (4 + len(testmaps.Classes))
	for i := range anchors {
		v := func(row int) float64 { return float64(output[row*anchors+i]) }
		box := target.Rect{v(0) - v(2)/2, v(1) - v(3)/2, v(0) + v(2)/2, v(1) + v(3)/2}.Scaled(1.0/testmaps.Width, 1.0/testmaps.Height).Within(target.Rect{0, 0, 1, 1})
		for class := range testmaps.Classes {
			if v(4+class) > threshold && box.Area() > 0 {
				found = append(found, boxes.Found{Class: class, Score: v(4 + class), Box: box})
			}
		}
	}
	return boxes.Distinct(found)
}

// withPlanes returns the only output of a file in ONNX Runtime, given the value of each pixel in each plane of the input.
func (e *exportedMaps) withPlanes(file string, value func(pixel []byte, plane int) float32) []float32 {
	var planes []float32
	for plane := range 3 {
		for pixel := range slices.Chunk(e.Pixels, 3) {
			planes = append(planes, value(pixel, plane))
		}
	}
	input := filepath.Join(e.t.TempDir(), "pixels")
	testfile.Write(e.t, input, encode.Float32(planes))
	var outputs map[string]struct{ Data []byte }
	e.node(&outputs, "onnx.js", file, input, "1", "3", fmt.Sprint(testmaps.Height, ",", testmaps.Width))
	return numbers[float32](slices.Collect(maps.Values(outputs))[0].Data)
}
