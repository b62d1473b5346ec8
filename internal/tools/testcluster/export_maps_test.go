//go:build exports

package testcluster_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/net/tflite"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/masks"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmaps"
	"pupil/internal/tools/testonnx"
)

// exportedMaps runs the files of a student for masks or boxes on its image.
type exportedMaps struct {
	testmaps.Student
	t               *testing.T
	modules, images string
}

func newExportedMaps(t *testing.T, s testmaps.Student) *exportedMaps {
	e := &exportedMaps{s, t, script(t, "node"), t.TempDir()}
	testfile.Write(t, filepath.Join(e.images, "a.png"), e.PNG)
	return e
}

func (e *exportedMaps) export(target, precision, name string, flags ...string) string {
	out := filepath.Join(e.t.TempDir(), name)
	worker(e.t, append([]string{"export", e.Folder, "--for", target, "--precision", precision, "--images", e.images, "--out", out}, flags...)...)
	return out
}

// node runs a script of testdata, and decodes what it prints.
func (e *exportedMaps) node(printed any, name string, args ...string) {
	e.t.Helper()
	var messages bytes.Buffer
	cmd := exec.CommandContext(e.t.Context(), "node", append([]string{filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata", name), e.modules}, args...)...)
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		e.t.Fatalf("%s: %v\n%s", name, err, &messages)
	}
	testfile.JSON(e.t, out, printed)
}

// raw is a file with the image's pixels, after so many black images.
func (e *exportedMaps) raw(black int) string {
	file := filepath.Join(e.t.TempDir(), "pixels")
	testfile.Write(e.t, file, append(make([]byte, black*len(e.Pixels)), e.Pixels...))
	return file
}

// inONNXRuntime gives the outputs for a batch whose second image is the student's.
func (e *exportedMaps) inONNXRuntime(precision string, flags ...string) (outputs map[string]struct{ Data []byte }) {
	e.node(&outputs, "onnx.js", e.export("onnxruntime", precision, "s.onnx", flags...), e.raw(1), "2", "3", fmt.Sprint(testmaps.Height, ",", testmaps.Width), "uint8")
	return outputs
}

var precisions = []string{"float32", "int8"}

// inLiteRT gives the outputs in each of the precisions, one after the other.
func (e *exportedMaps) inLiteRT() (files []struct{ Values []float64 }) {
	args := []string{script(e.t, "browser"), e.raw(0), fmt.Sprintf("1,%d,%d,3", testmaps.Height, testmaps.Width)}
	for _, precision := range precisions {
		args = append(args, e.export("tflite", precision, "model.tflite"))
	}
	e.node(&files, "litert.js", args...)
	return files
}

type pageOfMaps struct {
	Mask   []uint8
	Boxes  []boxes.Detection
	Drawn  bool
	Rows   int
	Errors []string
}

func (e *exportedMaps) inBrowser() pageOfMaps {
	var pages []pageOfMaps
	e.node(&pages, "maps.js", script(e.t, "browser"), filepath.Join(e.images, "a.png"), e.export("browser", "float32", "page"))
	found := map[string]bool{} // the legend of boxes leaves out the other classes
	for _, box := range pages[0].Boxes {
		found[box.Class] = true
	}
	if p := pages[0]; !p.Drawn || p.Rows != cmp.Or(len(found), len(testmaps.Classes)) || len(p.Errors) > 0 {
		e.t.Errorf("the page has drawn: %v, shows %d rows, and has the errors %v", p.Drawn, p.Rows, p.Errors)
	}
	return pages[0]
}

func numbers[T float32 | int64](data []byte) []T {
	values := make([]T, len(data)/binary.Size(T(0)))
	_, _ = binary.Decode(data, binary.LittleEndian, values) // there are enough bytes
	return values
}

// TestMasksInRuntimes: each runtime gives the mask of worker predict.
func TestMasksInRuntimes(t *testing.T) {
	t.Parallel()
	e := newExportedMaps(t, testmaps.New(t, target.Masks, "mobilenet_v3_small"))
	want := masks.Decode(e.Map)
	check := func(runtime, precision string, got []uint8) {
		wrong := 0
		for i, class := range want {
			if i >= len(got) || got[i] != class {
				wrong++
			}
		}
		if most := map[string]int{"float32": 2, "int8": len(want) / 10}[precision]; wrong > most || len(got) != len(want) {
			t.Errorf("%s, %s: %d of %d pixels are wrong", runtime, precision, wrong, len(got))
		}
	}
	for i, file := range e.inLiteRT() {
		var mask []uint8
		for probabilities := range slices.Chunk(file.Values, len(testmaps.Classes)) {
			mask = append(mask, uint8(vector.Argmax(probabilities)))
		}
		check("LiteRT", precisions[i], mask)
		check("ONNX Runtime", precisions[i], e.inONNXRuntime(precisions[i])["mask"].Data[len(want):])
	}
	check("the browser", "float32", e.inBrowser().Mask)

	out, err := exec.CommandContext(t.Context(), script(t, "opencv"), "-c", masksInOpenCV, e.export("opencv", "float32", "s.onnx"), filepath.Join(e.images, "a.png")).CombinedOutput()
	if err != nil {
		t.Fatalf("OpenCV: %v\n%s", err, out)
	}
	var mask []uint8
	testfile.JSON(t, out, &mask)
	check("OpenCV", "float32", mask)
}

const masksInOpenCV = `
import cv2, sys
net = cv2.dnn.readNetFromONNX(sys.argv[1])
net.setInput(cv2.dnn.blobFromImage(cv2.imread(sys.argv[2]), swapRB=True))
probabilities = net.forward()[0]
assert abs(probabilities.sum(0) - 1).max() < 1e-5
print(probabilities.argmax(0).flatten().tolist())
`

// TestBoxesInRuntimes: each runtime gives the boxes of worker predict, in their order. In int8 it gives most of them.
func TestBoxesInRuntimes(t *testing.T) {
	t.Parallel()
	t.Run("one stride", func(t *testing.T) { newExportedMaps(t, testmaps.New(t, target.Boxes, "resnet18")).checkBoxes() })
	t.Run("YOLOX", func(t *testing.T) { newExportedMaps(t, testmaps.YOLOX(t)).checkBoxes() })
}

func (e *exportedMaps) checkBoxes() {
	t := e.t
	want := boxes.Task{}.Predict(task.Outputs{Names: testmaps.Classes, Map: e.Map, Calibration: e.Calibrate(t, 0.4, 0.25, 0.55)}, task.Options{}).(boxes.Prediction).Boxes
	check := func(runtime, precision string, got []boxes.Detection) {
		same := func(a, b boxes.Detection) bool {
			return a.Class == b.Class && math.Abs(a.Score-b.Score) < 1e-4 && a.Box.IoU(b.Box) > 0.99
		}
		missed := slices.DeleteFunc(slices.Clone(want), func(w boxes.Detection) bool {
			return slices.ContainsFunc(got, func(g boxes.Detection) bool { return g.Class == w.Class && g.Box.IoU(w.Box) > 0.6 })
		})
		if len(want) < 10 || precision == "float32" && !slices.EqualFunc(got, want, same) || 4*len(missed) > len(want) {
			t.Errorf("%s, %s: %v, want %v", runtime, precision, got, want)
		}
	}
	found := func(class int, score float64, box target.Rect) boxes.Detection {
		return boxes.Detection{Class: testmaps.Classes[class], Score: score, Box: box.Scaled(testmaps.Width, testmaps.Height)}
	}
	for i, file := range e.inLiteRT() {
		var got []boxes.Detection
		for k, v := 0, file.Values; k < int(v[6*tflite.MostBoxes]); k++ {
			got = append(got, found(int(v[4*tflite.MostBoxes+k]), v[5*tflite.MostBoxes+k], target.Rect{v[4*k+1], v[4*k], v[4*k+3], v[4*k+2]}))
		}
		check("LiteRT", precisions[i], got)
	}
	for _, form := range [][]string{{"float32"}, {"int8"}, {"float32", "--shape", "any"}} {
		var got []boxes.Detection
		out := e.inONNXRuntime(form[0], form[1:]...)
		corners, scores, classes := vector.Convert[float64](numbers[float32](out["boxes"].Data)), numbers[float32](out["scores"].Data), numbers[int64](out["classes"].Data)
		for k, image := range numbers[int64](out["batch"].Data) {
			if image == 1 {
				got = append(got, found(int(classes[k]), float64(scores[k]), target.Rect(corners[4*k:])))
			}
		}
		check(fmt.Sprint("ONNX Runtime ", form[1:]), form[0], got)
	}
	check("the browser", "float32", e.inBrowser().Boxes)
}

// TestYOLOXAsInONNXRuntime: each box that Pupil finds with a file's weights is one of those that the file gives, by its makers' way of decoding.
func TestYOLOXAsInONNXRuntime(t *testing.T) {
	t.Parallel()
	const width, height = testmaps.Width, testmaps.Height
	e, classes := newExportedMaps(t, testmaps.YOLOX(t)), len(testmaps.Classes)
	file := filepath.Join(t.TempDir(), "yolox.onnx")
	testfile.Write(t, file, testonnx.YOLOX(height, width, classes))
	v := vector.Convert[float64](e.withPlanes(file, func(pixel []byte, plane int) float32 { return float32(pixel[2-plane]) }))

	unmatched := boxes.Decode(e.Map, classes, 0.01)
	for _, stride := range []int{8, 16, 32} {
		rows, columns, before := height/stride, width/stride, len(unmatched)
		for cell := range rows * columns {
			x, y, w, h := v[0]+float64(cell%columns), v[1]+float64(cell/columns), math.Exp(v[2])/2, math.Exp(v[3])/2
			box := target.Rect{x - w, y - h, x + w, y + h}.Scaled(1/float64(columns), 1/float64(rows)).Within(target.Rect{0, 0, 1, 1})
			unmatched = slices.DeleteFunc(unmatched, func(f boxes.Found) bool { return f.Box.IoU(box) > 0.999 && math.Abs(f.Score-v[4]*v[5+f.Class]) < 1e-5 })
			v = v[5+classes:]
		}
		if len(unmatched) == before {
			t.Errorf("Pupil has no box of stride %d", stride)
		}
	}
	if len(unmatched) > 0 {
		t.Errorf("the file lacks %v", unmatched)
	}
}
