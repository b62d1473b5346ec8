//go:build exports

package testcluster_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/encode"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/worker/export"
)

// TestStudentInONNXRuntime writes networks as ONNX and computes them in onnxruntime: the same features, logits and
// probabilities, for any batch, with batch norms folded or not, with the network's classifier, a head or none.
func TestStudentInONNXRuntime(t *testing.T) {
	t.Parallel()
	modules := script(t, "node")
	const tolerance = 1e-4 // of the largest value
	for _, c := range []struct {
		architecture string
		size         int
	}{{"mobilenet_v2", 96}, {"mobilenet_v3_small", 96}, {"mobilenet_v3_large", 64}, {"resnet18", 64}, {"resnet50", 64}, {"efficientnet_lite0_tf", 70}, {"mobilenet_v4_conv_small", 64}} {
		folder, m := untrained(t, c.architecture, c.size)
		for _, v := range []struct {
			batch int
			args  []string
		}{{3, nil}, {1, []string{"--fold=false"}}, {2, []string{"--head", "none"}}} {
			file := filepath.Join(t.TempDir(), "student.onnx")
			worker(t, append([]string{"export", folder, "--out", file}, v.args...)...)
			pixels := noise(v.batch, c.size)
			r, err := m.NewRunner(v.batch)
			if err != nil {
				t.Fatal(err)
			}
			want, err := r.Run(pixels)
			if err != nil {
				t.Fatal(err)
			}
			r.Close()
			got := inONNXRuntime(t, modules, file, pixels, v.batch, c.size)
			name := fmt.Sprintf("%s %v", c.architecture, v.args)
			worst := difference(t, name, got["features"], want.Pooled)
			if logits, ok := got["logits"]; ok == (v.args != nil && v.args[0] == "--head") {
				t.Errorf("%s: logits %v", name, logits)
			} else if ok {
				worst = max(worst, difference(t, name, logits, want.Logits))
			}
			t.Logf("%s: relative difference %.2g", name, worst)
			if !(worst <= tolerance) {
				t.Errorf("%s: relative difference %.2g, at most %g", name, worst, tolerance)
			}
		}
	}
}

// TestTransformersInONNXRuntime: in onnxruntime an exported transformer gives what transformers or timm computes, also at another size.
func TestTransformersInONNXRuntime(t *testing.T) {
	t.Parallel()
	modules := script(t, "node")
	for name, size := range map[string]int{
		"dinov2-gated": 32, "dinov2-registers": 56, "dinov3-gated": 16, "clip-classifier": 32, "siglip": 56, "vit_base_patch16_224": 16,
	} {
		file := filepath.Join(t.TempDir(), "teacher.onnx")
		worker(t, "export", testmodel.Folder(t, name), "--size", fmt.Sprint(size), "--out", file)
		got, want := inONNXRuntime(t, modules, file, testmodel.Pixels(size), 2, size), testmodel.Outputs(t, name)
		for ours, theirs := range map[string]string{encode.Features: "pooled", encode.Logits: "logits"} {
			reference := want[fmt.Sprint(size, "/", theirs)]
			if d := testmodel.Distance(got[ours], reference); reference != nil && !(d < 1e-5) {
				t.Errorf("%s: %s differ by %.2g", name, ours, d)
			}
		}
	}
}

// TestTargetsInONNXRuntime: files for programs with onnxruntime take pixels, and give one output, in float16 almost the same one.
func TestTargetsInONNXRuntime(t *testing.T) {
	t.Parallel()
	modules := script(t, "node")
	const size = 64
	for _, architecture := range []string{"mobilenet_v3_small"} {
		folder, m := untrained(t, architecture, size)
		_, values := drawn(t, size, m.Config.Normalize.Mean, m.Config.Normalize.Std)
		bytes := export.Pixels(values, m.Config)
		floats := make([]float32, len(bytes))
		for i, v := range bytes {
			floats[i] = float32(v)
		}
		wanted := expected(t, m, values)
		for _, v := range []struct {
			target, precision string
			tolerance         float64
		}{{"onnxruntime", "float32", 1e-4}, {"onnxruntime", "float16", 0.01}, {"photoprism", "float32", 1e-4}} {
			for head, output := range map[string]string{"own": "probabilities", "none": "features"} {
				file := filepath.Join(t.TempDir(), "student.onnx")
				worker(t, "export", folder, "--for", v.target, "--precision", v.precision, "--head", head, "--out", file)
				var got map[string][]float32
				if v.target == "photoprism" {
					got = inONNXRuntime(t, modules, file, floats, 1, size)
				} else {
					got = rawInONNXRuntime(t, modules, file, bytes, 1, size, "uint8")
				}
				name := fmt.Sprintf("%s, %+v, head %s", architecture, v, head)
				if d := difference(t, name, got[output], wanted[head]); !(d <= v.tolerance) || len(got) != 1 {
					t.Errorf("%s: %d outputs, relative difference %.2g", name, len(got), d)
				}
			}
		}
	}
}

// noise are images [n, size, size, 3] of random values.
func noise(n, size int) []float32 {
	r := random.New(random.PurposeTest, 9)
	v := make([]float32, n*size*size*3)
	for i := range v {
		v[i] = float32(r.Normal())
	}
	return v
}

// inONNXRuntime computes images [n, size, size, 3] with a file.
func inONNXRuntime(t *testing.T, modules, file string, pixels []float32, n, size int) map[string][]float32 {
	t.Helper()
	raw := make([]byte, 4*len(pixels))
	area := size * size
	for i, v := range pixels { // to [n, 3, size, size]
		image, pixel, channel := i/(3*area), i/3%area, i%3
		binary.LittleEndian.PutUint32(raw[4*((image*3+channel)*area+pixel):], math.Float32bits(v))
	}
	return rawInONNXRuntime(t, modules, file, raw, n, size, "float32")
}

// rawInONNXRuntime computes images as the file takes them: float32 [n, 3, size, size], or uint8 [n, size, size, 3].
func rawInONNXRuntime(t *testing.T, modules, file string, raw []byte, n, size int, kind string) map[string][]float32 {
	t.Helper()
	input := filepath.Join(t.TempDir(), "images")
	testfile.Write(t, input, raw)
	cmd := exec.CommandContext(t.Context(), "node", filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata/onnx.js"),
		modules, file, input, fmt.Sprint(n), "3", fmt.Sprint(size), kind)
	var messages bytes.Buffer
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("onnxruntime: %v\n%s", err, messages.String())
	}
	var printed map[string]struct {
		Dims []int
		Data []byte
	}
	testfile.JSON(t, out, &printed)
	outputs := map[string][]float32{}
	for name, p := range printed {
		if len(p.Dims) != 2 || p.Dims[0] != n || len(p.Data) != 4*n*p.Dims[1] {
			t.Fatalf("%s has the shape %v and %d bytes", name, p.Dims, len(p.Data))
		}
		for at := 0; at < len(p.Data); at += 4 {
			outputs[name] = append(outputs[name], math.Float32frombits(binary.LittleEndian.Uint32(p.Data[at:])))
		}
	}
	return outputs
}

// difference is the greatest difference over the greatest value.
func difference(t *testing.T, name string, got, want []float32) float64 {
	t.Helper()
	if len(got) != len(want) || len(want) == 0 {
		t.Fatalf("%s: %d values, want %d", name, len(got), len(want))
	}
	worst, largest := 0.0, 0.0
	for i, w := range want {
		worst, largest = max(worst, math.Abs(float64(got[i])-float64(w))), max(largest, math.Abs(float64(w)))
	}
	if !(largest > 1e-6) || math.IsInf(largest, 0) {
		t.Fatalf("%s: the largest value is %v, which compares nothing", name, largest)
	}
	return worst / largest
}
