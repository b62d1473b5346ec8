//go:build exports

package trained_test

import (
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
	"pupil/internal/zoo/trained"
	"pupil/worker/export"
)

// inRuntimes takes folders. In each, student.onnx must answer as model.onnx does, and the other files as their JSON says.
const inRuntimes = `
import json, os, pathlib, subprocess, sys, cv2, numpy as np, onnxruntime as ort
from ai_edge_litert.interpreter import Interpreter
options = ort.SessionOptions()
options.intra_op_num_threads, options.log_severity_level = 1, 3

def onnxruntime(file, pixels):
    return ort.InferenceSession(file, options).run(None, {"images": pixels})[0]

def opencv(file, pixels):
    net = cv2.dnn.readNetFromONNX(file)
    net.setInput(cv2.dnn.blobFromImage(pixels[0]))
    return net.forward()

def tflite(file, pixels):
    net = Interpreter(file)
    net.allocate_tensors()
    net.set_tensor(net.get_input_details()[0]["index"], pixels)
    net.invoke()
    return net.get_tensor(net.get_output_details()[0]["index"])

def browser(_, pixels):
    code = open("model.js").read() + open("student.js").read()
    code += f"Student.open(model).then((s) => console.log(JSON.stringify(softmax(s.compute({pixels.ravel().tolist()})))))"
    return json.loads(subprocess.check_output(["node"], input=code, text=True))

for folder in sys.argv[1:]:
    os.chdir(folder)
    nets = [ort.InferenceSession(file, options) for file in ("model.onnx", "student.onnx")]
    port = nets[0].get_inputs()[0]
    images = np.random.default_rng(1).normal(size=[d if isinstance(d, int) else free for d, free in zip(port.shape, (2, 3, 16, 16))]).astype("f")
    for want, got in zip(*(net.run(None, {port.name: images}) for net in nets), strict=True):
        np.testing.assert_allclose(got, want, rtol=1e-3, atol=1e-4, err_msg=folder, strict=True)
    for file in pathlib.Path().glob("*-*.json"):
        want, pixels = np.array(json.loads(file.read_text())), np.fromfile("pixels", "uint8").reshape(1, 30, 30, 3)
        got = np.ravel(globals()[file.stem.split("-")[0]](file.stem, pixels))
        np.testing.assert_allclose(got, want, atol=(0.1 if "int8" in file.stem else 1e-3) * abs(want).max(), err_msg=str(file.absolute()))
`

func TestFoldedInRuntimes(t *testing.T) {
	args := []string{"-c", inRuntimes}
	folders := foldable(t)
	delete(folders, "average-label/tensorflow") // ONNX Runtime refuses its Bitcast
	for name, folder := range folders {
		m := mustFold(t, folder)
		data, err := export.ONNX(m.Network, m.State, exportConfig(m))
		check(t, err)
		testfile.Write(t, filepath.Join(folder, "student.onnx"), data)
		if args = append(args, folder); testonnx.Students[name] != nil {
			exportForTargets(t, m, folder)
		}
	}
	environment, err := exec.CommandContext(t.Context(), "../../../.ci/pinned", "samples").Output()
	check(t, err)
	if out, err := exec.CommandContext(t.Context(), filepath.Join(strings.TrimSpace(string(environment)), "bin/python"), args...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// exportForTargets writes a file for each target and precision, an image, and the probabilities that the model gives it.
func exportForTargets(t *testing.T, m *trained.Model, folder string) {
	c, l := exportConfig(m), newLane(t, m, 1, 0)
	pixels := export.Pixels(l.images, m.Config)
	for i, v := range pixels {
		l.images[i] = float32((float64(v)/255 - m.Config.Normalize.Mean[i%3]) / m.Config.Normalize.Std[i%3])
	}
	check(t, l.Run(l.images))
	images, logits := slices.Collect(slices.Chunk(pixels, len(pixels)/3)), l.output[:len(l.output)/3]
	if !c.Own { // a head that passes the features on
		n := len(logits)
		c.Head = &export.Head{Classes: make([]string, n), Weights: make([]float32, n*n), Bias: make([]float32, n)}
		for k := range n {
			c.Head.Weights[k*n+k] = 1
		}
	}
	want := make([]float64, len(logits))
	for k, own := range logits {
		for _, other := range logits {
			want[k] += math.Exp(float64(other - own))
		}
		want[k] = 1 / want[k]
	}
	testfile.Write(t, filepath.Join(folder, "pixels"), images[0])
	for _, name := range []string{"onnxruntime-float32", "onnxruntime-int8", "opencv-float32", "tflite-float32", "tflite-int8", "browser-float32"} {
		runtime, precision, _ := strings.Cut(name, "-")
		target, _ := export.TargetOf(runtime)
		var err error
		if c.Precision = export.Precision(precision); c.Precision == export.Int8 {
			c.Quantized, err = export.Quantize(m.Network, m.State, target.Adapt(c), images)
			check(t, err)
		}
		files, err := target.Files(name, m.Network, m.State, c)
		check(t, err)
		for _, f := range append(files, export.File{Name: name + ".json", Data: testfile.Marshal(t, want)}) {
			testfile.Write(t, filepath.Join(folder, f.Name), f.Data)
		}
	}
}
