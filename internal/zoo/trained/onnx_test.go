package trained_test

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testonnx"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage/dir"
	"pupil/storage/mem"
	"pupil/worker/export"
)

const (
	halves = `"normalize": {"mean": [0.5, 0.5, 0.5], "std": [0.5, 0.5, 0.5]}`
	points = `"landmarks": [[9, 12], [21, 12], [15, 18], [10.5, 24], [19.5, 24]]`
)

// onnxFiles are those of a folder with a network for images of a side (0: any), and a config.json with some keys ("": none).
func onnxFiles(build func(*testonnx.Builder) []string, side int, external, keys string) map[string][]byte {
	b := testonnx.New(1, 17, 0, 3, side, side)
	b.External = external
	files := map[string][]byte{"model.onnx": b.File(build(b)...)}
	if external != "" {
		files[external] = b.Data
	}
	if keys != "" {
		files["config.json"] = []byte("{" + keys + "}")
	}
	return files
}

func folderWith(t *testing.T, files map[string][]byte) string {
	folder := filepath.Join(t.TempDir(), "model")
	for name, data := range files {
		testfile.Write(t, filepath.Join(folder, name), data)
	}
	return folder
}

func mustOpen(t *testing.T, address string, o weights.Options) *trained.Model {
	t.Helper()
	m, err := trained.Open(t.Context(), address, o)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// outputsOf are the features and logits of a pattern, whose colours may be reversed.
func outputsOf(t *testing.T, n *nn.Network, s *graph.State, reversed bool) []float32 {
	t.Helper()
	image := make([]float32, 3*n.Config().Size*n.Config().Size)
	for i := range image {
		image[i] = float32(i%3) - float32(i%17)/8
	}
	for pixel := range slices.Chunk(image, 3) {
		if reversed {
			slices.Reverse(pixel)
		}
	}
	i, err := n.NewInference(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	pooled, logits, err := i.Run(image)
	if err != nil {
		t.Fatal(err)
	}
	return slices.Concat(pooled, logits)
}

func alike(a, b []float32) bool {
	bound := 1e-4 * float64(max(slices.Max(b), -slices.Min(b)))
	return slices.EqualFunc(a, b, func(a, b float32) bool { return math.Abs(float64(a-b)) < bound })
}

func TestONNXFeaturesAndLogits(t *testing.T) {
	softmax := func(b *testonnx.Builder) []string { return []string{b.Op("Softmax", testonnx.ResNet(b)[0])} }
	var last []float32
	for _, c := range []struct {
		build             func(*testonnx.Builder) []string
		keys              string
		features, outputs int
	}{
		{testonnx.ResNet, halves + `, "outputs": 0`, 10, 0},
		{testonnx.ResNet, halves + `, "outputs": 10`, 48, 10},
		{testonnx.ResNet, halves + `, "classes": ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"]`, 48, 10},
		{testonnx.ResNet, `"architecture": "seresnext", "num_classes": 10, "pretrained_cfg": {"mean": [0.5, 0.5, 0.5], "std": [0.5, 0.5, 0.5]}`, 48, 10},
		{softmax, halves, 48, 10},
	} {
		m := mustOpen(t, folderWith(t, onnxFiles(c.build, 30, "", c.keys)), weights.Options{Size: 99})
		if got := m.Config; m.Network.Features() != c.features || got.Outputs != c.outputs || got.Size != 30 || got.Normalize.Std[2] != 0.5 {
			t.Errorf("%s: %d features, and %+v", c.keys, m.Network.Features(), got)
		}
		got := outputsOf(t, m.Network, m.State, false)
		if got = got[len(got)-10:]; last != nil && !slices.Equal(got, last) {
			t.Errorf("%s: the last layer gives %v, want %v", c.keys, got, last)
		}
		last = got
	}
}

func TestONNXFromTransformers(t *testing.T) {
	files := onnxFiles(func(b *testonnx.Builder) []string { return b.Node("Identity", nil, testonnx.ResNet(b), "logits") }, 0, "", `"model_type": "regnet"`)
	files["preprocessor_config.json"] = []byte(`{"image_processor_type": "ConvNextImageProcessor", "size": {"shortest_edge": 56}, "crop_pct": 0.875,
		"resample": 3, "image_mean": [0.1, 0.2, 0.3], "image_std": [0.4, 0.5, 0.6]}`)
	c := mustOpen(t, folderWith(t, files), weights.Options{}).Config
	if c.Size != 56 || c.Resize != 64 || c.Interpolation != "bicubic" || c.Outputs != 10 || math.Abs(c.Normalize.Std[2]-0.6) > 1e-9 {
		t.Errorf("%+v, %+v", c, c.Normalize)
	}
}

func TestONNXRefusals(t *testing.T) {
	unpooled := func(b *testonnx.Builder) []string { return []string{b.Conv(testonnx.Input, 3, 4, 3, 1, 1)} }
	for want, files := range map[string]map[string][]byte{
		`write a config.json next to it. Use the values that the network was trained with, in this form:` + "\n" + `    {"size": 30, "normalize"`: onnxFiles(testonnx.ResNet, 30, "", ""),

		"its config.json must say that":      onnxFiles(testonnx.ResNet, 0, "", halves),
		"does not say how its images":        onnxFiles(testonnx.ResNet, 30, "", `"num_classes": 10`),
		"but the network takes 30 and 3":     onnxFiles(testonnx.ResNet, 30, "", halves+`, "size": 32`),
		"has 7 outputs or classes":           onnxFiles(testonnx.ResNet, 30, "", halves+`, "outputs": 7`),
		`unknown field "rgb"`:                onnxFiles(testonnx.ResNet, 30, "", halves+`, "rgb": true`),
		"export it with its pooling":         onnxFiles(unpooled, 30, "", halves),
		"is outside the model's folder":      onnxFiles(testonnx.ResNet, 30, "../data", halves),
		"which is outside the model's":       onnxFiles(testonnx.ResNet, 30, "/data", halves),
		"landmarks has 1 points":             onnxFiles(testonnx.Face, 30, "", halves+`, "landmarks": [[1, 2]]`),
		"landmarks must be five points":      onnxFiles(testonnx.Face, 30, "", halves+", "+strings.Replace(points, "9, 12", "9, 12, 1", 1)),
		"must be within the image of 30 x 3": onnxFiles(testonnx.Face, 30, "", halves+", "+strings.Replace(points, "21,", "31,", 1)),
		"not an upright face":                onnxFiles(testonnx.Face, 30, "", halves+", "+strings.Replace(points, "21,", "8,", 1)),
		"give the points in pixels":          onnxFiles(testonnx.Face, 30, "", halves+`, "landmarks": [[0.3, 0.4], [0.7, 0.4], [0.5, 0.6], [0.4, 0.8], [0.6, 0.8]]`),
	} {
		if _, err := trained.Open(t.Context(), folderWith(t, files), weights.Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want %q", err, want)
		}
	}
	folder := folderWith(t, onnxFiles(testonnx.ResNet, 30, "", halves))
	n := mustOpen(t, folder, weights.Options{})
	if _, _, err := trained.Start(t.Context(), folder, n.Network, n.State, weights.Options{}); err == nil || !strings.Contains(err.Error(), "student.architecture to onnx") {
		t.Errorf("starting from it: %v", err)
	}
	if _, err := export.ONNX(n.Network, n.State, export.Config{Model: n.Config}); err == nil || !strings.Contains(err.Error(), "cannot be exported again") {
		t.Errorf("exporting it: %v", err)
	}
}

func TestONNXExternalData(t *testing.T) {
	whole := mustOpen(t, folderWith(t, onnxFiles(testonnx.ResNet, 30, "", halves)), weights.Options{})
	folder := folderWith(t, onnxFiles(testonnx.ResNet, 30, "model.onnx.data", halves))
	m, data := mustOpen(t, folder, weights.Options{}), filepath.Join(folder, "model.onnx.data")
	if !slices.Equal(m.State.Params, whole.State.Params) || !slices.Contains(m.Source.Files, "model.onnx.data") {
		t.Errorf("other weights, or the files %v", m.Source.Files)
	}
	content := testfile.Read(t, data)
	content[0]++
	if testfile.Write(t, data, content); mustOpen(t, folder, weights.Options{}).Digest == m.Digest {
		t.Error("the digest does not depend on the data")
	}
	refused := func(want string) {
		t.Helper()
		if _, err := trained.Open(t.Context(), folder, weights.Options{}); !errors.Is(err, weights.ErrFormat) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want %q", err, want)
		}
	}
	testfile.Write(t, data, content[:len(content)-1])
	refused("may be truncated")
	outside := filepath.Join(folder, "..", "model.data")
	if err := os.Rename(data, outside); err != nil {
		t.Fatal(err)
	}
	refused("the file is missing")
	if err := os.Symlink(outside, data); err != nil {
		t.Fatal(err)
	}
	refused("a link to a file outside")
}

// TestONNXOnTheHub: the file in floating point is chosen, and its copy for a cluster has the external data.
func TestONNXOnTheHub(t *testing.T) {
	files := onnxFiles(testonnx.Face, 30, "weights.data", halves)
	files = map[string][]byte{
		"config.json": files["config.json"], "onnx/model.onnx": files["model.onnx"], "onnx/weights.data": files["weights.data"], "onnx/model_int8.onnx": {1},
	}
	hub := testhub.Use(t)
	address := "hf://acme/face@" + hub.Publish("acme/face", testhub.Model{Files: files})
	m, o := mustOpen(t, "hf://acme/face", weights.Options{}), weights.Options{Copy: mem.New()}
	if err := lookup.Copy(t.Context(), address, o); err != nil {
		t.Fatal(err)
	}
	if copied := mustOpen(t, address, o); copied.Digest != m.Digest || copied.Folder != o.Copy || m.Network.Features() != 16 {
		t.Errorf("the copy in %s has the digest %s, want %s", copied.Folder.URL(), copied.Digest, m.Digest)
	}
}

func TestONNXAtAnotherSize(t *testing.T) {
	m := mustOpen(t, folderWith(t, onnxFiles(testonnx.ResNet, 0, "", halves+`, "size": 30, `+points)), weights.Options{})
	if err := m.Resize(60); err != nil {
		t.Fatal(err)
	}
	native := mustOpen(t, folderWith(t, onnxFiles(testonnx.ResNet, 60, "", halves+`, "outputs": 0`)), weights.Options{})
	if !slices.Equal(outputsOf(t, m.Network, m.State, false), outputsOf(t, native.Network, native.State, false)) || m.Config.Landmarks[3] != [2]float64{21, 48} {
		t.Errorf("other features, or the landmarks %v", m.Config.Landmarks)
	}
	face := mustOpen(t, folderWith(t, onnxFiles(testonnx.Face, 30, "", halves)), weights.Options{})
	if err := face.Resize(60); err == nil || !strings.Contains(err.Error(), "takes images of 30 pixels, and does not fit 60") {
		t.Errorf("a network that flattens its map: %v", err)
	}
}

// drawnStudent is a classifier with random weights and landmarks.
func drawnStudent(t *testing.T) (*nn.Network, *graph.State, nn.ModelConfig) {
	c, err := nn.DecodeModelConfig([]byte(`{"architecture": "resnet20", "width": 0.5, "outputs": 2, "size": 30, "channels": 3, "classes": ["a", "b"],
		"resize": 34, "interpolation": "bicubic", "normalize": {"mean": [0.1, 0.2, 0.3], "std": [0.4, 0.5, 0.6]}, ` + points + "}"))
	if err != nil {
		t.Fatal(err)
	}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 1)
	return n, s, c
}

// TestBGR: a model that has been opened takes red first, in either format.
func TestBGR(t *testing.T) {
	n, s, c := drawnStudent(t)
	c.BGR = true
	folder := t.TempDir()
	bucket, err := dir.New(folder)
	if err == nil {
		err = nn.SaveFolder(t.Context(), bucket, n, s, c, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	const keys = `"normalize": {"mean": [0.1, 0.2, 0.3], "std": [0.4, 0.5, 0.6]}, ` + points
	plain := mustOpen(t, folderWith(t, onnxFiles(testonnx.ResNet, 30, "", keys)), weights.Options{})
	for address, want := range map[string][]float32{
		folder: outputsOf(t, n, s, true),
		folderWith(t, onnxFiles(testonnx.ResNet, 30, "", keys+`, "bgr": true`)): outputsOf(t, plain.Network, plain.State, true),
	} {
		m := mustOpen(t, address, weights.Options{})
		if got := m.Config; !alike(outputsOf(t, m.Network, m.State, false), want) || got.BGR || got.Normalize.Mean[0] != 0.3 || got.Normalize.Std[0] != 0.6 ||
			!slices.Equal(got.Landmarks, c.Landmarks) {
			t.Errorf("%s: other features, or the config %+v", got.Architecture, got)
		}
	}
}

func TestOwnExportsOpen(t *testing.T) {
	n, s, c := drawnStudent(t)
	config := export.Config{Model: c, Own: true, Student: "digest"}
	graph, err := export.ONNX(n, s, config)
	tensors, err2 := export.Safetensors(n, s, config)
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	encoded, err := tensors.Encode()
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{"s.onnx": graph, "s.safetensors": encoded}
	folder := folderWith(t, files)
	for name := range files {
		m := mustOpen(t, filepath.Join(folder, name), weights.Options{})
		got, want := m.Config, c
		if name == "s.onnx" {
			want.Architecture, want.Width = "onnx", 1
		}
		if !alike(outputsOf(t, m.Network, m.State, false), outputsOf(t, n, s, false)) || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: other outputs, or the config %+v; want %+v", name, got, want)
		}
	}
}
