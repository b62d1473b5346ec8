//go:build exports

package testcluster_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestTeachableMachineAsInTensorFlow: an image model as Teachable Machine exports it gives the probabilities that TensorFlow.js
// computes of the same pixels, and so does its ONNX file in onnxruntime.
func TestTeachableMachineAsInTensorFlow(t *testing.T) {
	t.Parallel()
	const size, tolerance = 96, 1e-5
	modules, folder := script(t, "node"), t.TempDir()
	var images []string
	var pixels []float32
	for n := range 3 {
		r := random.New(random.PurposeTest, 12, uint64(n))
		data := fmt.Appendf(nil, "P6\n%d %[1]d\n255\n", size)
		for i := range size * size * 3 {
			stripe := (i / 3 % size / (3 + 5*n)) % 2 // of another width in each image
			v := byte(60 + 120*stripe + r.IntN(40))
			data = append(data, v)
			pixels = append(pixels, float32(v)/127-1)
		}
		images = append(images, filepath.Join(t.TempDir(), fmt.Sprintf("%d.ppm", n)))
		testfile.Write(t, images[n], data)
	}
	command := exec.CommandContext(t.Context(), "node", append([]string{
		filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata/teachable.js"), modules, folder,
	}, images...)...)
	var messages bytes.Buffer
	command.Stderr = &messages
	out, err := command.Output()
	if err != nil {
		t.Fatalf("TensorFlow.js: %v\n%s", err, messages.String())
	}
	var want [][]float64
	if err := json.Unmarshal(out, &want); err != nil || len(want) != len(images) {
		t.Fatalf("TensorFlow.js prints %s (%v)", out, err)
	}

	labels := []string{"cup", "spoon", "fork"} // as the script has them
	lines := strings.Split(strings.TrimSpace(worker(t, append([]string{"classify", folder, "--json"}, images...)...)), "\n")
	for n, line := range lines {
		var answer struct {
			Classes []struct {
				Class       string
				Probability float64
			}
		}
		if err := json.Unmarshal([]byte(line), &answer); err != nil || len(answer.Classes) != len(labels) {
			t.Fatalf("classify prints %s (%v)", line, err)
		}
		for _, c := range answer.Classes {
			if w := want[n][slices.Index(labels, c.Class)]; math.Abs(c.Probability-w) > tolerance {
				t.Errorf("image %d: %s has %v, in TensorFlow.js %v", n, c.Class, c.Probability, w)
			}
		}
	}

	file := filepath.Join(t.TempDir(), "student.onnx")
	worker(t, "export", folder, "--out", file)
	got := inONNXRuntime(t, modules, file, pixels, len(images), size)["probabilities"]
	for i, p := range got {
		if w := want[i/len(labels)][i%len(labels)]; math.Abs(float64(p)-w) > tolerance {
			t.Errorf("ONNX: image %d: %s has %v, in TensorFlow.js %v", i/len(labels), labels[i%len(labels)], p, w)
		}
	}
	if len(got) != len(images)*len(labels) || math.Abs(want[0][0]-want[1][0]) < 1e-2 {
		t.Errorf("%d probabilities in ONNX; those of TensorFlow.js are %v", len(got), want)
	}
}
