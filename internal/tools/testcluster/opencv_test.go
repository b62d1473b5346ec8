//go:build exports

package testcluster_test

import (
	"encoding/json"
	"image"
	"image/color"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/model"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// inOpenCV reads an image as docs/student.md says, and prints what the network gives.
const inOpenCV = `
import cv2, json, sys
net = cv2.dnn.readNetFromONNX(sys.argv[1])
size = int(sys.argv[3])
net.setInput(cv2.dnn.blobFromImage(cv2.imread(sys.argv[2]), 1, (size, size), swapRB=True, crop=True))
print(json.dumps(net.forward().flatten().tolist()))
`

// TestStudentInOpenCV: networks of each kind give in OpenCV 4.6 what they give here, from an image's file on, and in a current one.
func TestStudentInOpenCV(t *testing.T) {
	t.Parallel()
	python := script(t, "opencv")
	const tolerance = 1e-4 // of the largest value
	var image string
	var files, kinds []string
	var wanted [][]float32
	for _, architecture := range []string{"mobilenet_v2", "mobilenet_v3_small", "resnet18", "resnet20", "plain8", "efficientnet_lite0_tf", "mobilenet_v4_conv_small"} {
		const size = 64
		folder, m := untrained(t, architecture, size)
		var pixels []float32
		image, pixels = drawn(t, size, m.Config.Normalize.Mean, m.Config.Normalize.Std) // the same for all
		for head, want := range expected(t, m, pixels) {
			file := filepath.Join(t.TempDir(), "student.onnx")
			worker(t, "export", folder, "--for", "opencv", "--head", head, "--out", file)
			files, kinds, wanted = append(files, file), append(kinds, architecture+", head "+head), append(wanted, want)
			names, err := os.ReadFile(filepath.Join(filepath.Dir(file), "student.txt"))
			if classified := head == "own"; classified != (string(names) == "a\nb\nc\nd\ne\nf\ng\nh\ni\nj\n") || classified != (err == nil) {
				t.Errorf("%s, head %s: classes %q, error %v", architecture, head, names, err)
			}
			out, err := exec.CommandContext(t.Context(), python, "-c", inOpenCV, file, image, "64").CombinedOutput()
			var got []float32
			if err == nil {
				err = json.Unmarshal(out, &got)
			}
			if err != nil {
				t.Errorf("%s, head %s: %v\n%s", architecture, head, err, out)
				continue
			}
			if d := difference(t, architecture, got, want); !(d <= tolerance) {
				t.Errorf("%s, head %s: relative difference %.2g, at most %g", architecture, head, d, tolerance)
			}
		}
	}
	args := []string{filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata/opencv.js"), script(t, "node"), bytesOf(t, image, true), "64"}
	out, err := exec.CommandContext(t.Context(), "node", append(args, files...)...).CombinedOutput()
	var outputs [][]float32
	if err == nil {
		err = json.Unmarshal(out, &outputs)
	}
	if err != nil || len(outputs) != len(files) {
		t.Fatalf("OpenCV 5: %v\n%s", err, out)
	}
	for i, got := range outputs {
		if d := difference(t, kinds[i], got, wanted[i]); !(d <= tolerance) {
			t.Errorf("OpenCV 5, %s: relative difference %.2g, at most %g", kinds[i], d, tolerance)
		}
	}
}

// expected are the probabilities that a network gives for an image with its own classifier, and its features without one.
func expected(t *testing.T, m *model.Model, pixels []float32) map[string][]float32 {
	t.Helper()
	r, err := m.NewRunner(1)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	out, err := r.Run(pixels)
	if err != nil {
		t.Fatal(err)
	}
	var sum float64
	probabilities := make([]float32, len(out.Logits))
	for _, v := range out.Logits {
		sum += math.Exp(float64(v))
	}
	for i, v := range out.Logits {
		probabilities[i] = float32(math.Exp(float64(v)) / sum)
	}
	return map[string][]float32{"own": probabilities, "none": out.Pooled}
}

// drawn is the file of an image of random colours, and its pixels as a network takes them, [size, size, 3].
func drawn(t *testing.T, size int, mean, std []float64) (path string, pixels []float32) {
	t.Helper()
	r := random.New(random.PurposeTest, 11)
	m := image.NewNRGBA(image.Rect(0, 0, size, size))
	for i := range size * size {
		c := [3]uint8{uint8(r.IntN(256)), uint8(r.IntN(256)), uint8(r.IntN(256))}
		m.SetNRGBA(i%size, i/size, color.NRGBA{c[0], c[1], c[2], 255})
		for k, v := range c {
			pixels = append(pixels, float32((float64(v)/255-mean[k])/std[k]))
		}
	}
	path = filepath.Join(t.TempDir(), "picture.png")
	testfile.Write(t, path, testfile.PNG(t, m))
	return path, pixels
}
