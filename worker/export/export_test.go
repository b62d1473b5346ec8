package export_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"pupil/internal/base/random"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/novelty"
	"pupil/internal/tools/testsweep"
	"pupil/worker/export"
)

// network has random weights and running statistics.
func network(t testing.TB, architecture string, outputs int) (*nn.Network, *graph.State, nn.ModelConfig) {
	t.Helper()
	c := nn.ModelConfig{
		Architecture: architecture, Width: 0.25, Outputs: outputs, Size: 32, Channels: 3,
		Normalize: &nn.Normalize{Mean: []float64{0.5, 0.4, 0.3}, Std: []float64{0.1, 0.2, 0.3}},
	}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 1)
	r := random.New(random.PurposeTest, 1)
	for _, b := range n.Buffers() {
		low := 0.5
		if strings.HasSuffix(b.Name, "running_mean") {
			low = -0.5 // with a larger one nothing is left above 0
		}
		for i := range s.Buffers[b.Offset:][:b.Len] {
			s.Buffers[b.Offset+i] = float32(r.Uniform(low, low+1))
		}
	}
	return n, s, c
}

// fields are those of a protobuf message, by number.
func fields(t testing.TB, m []byte) map[protowire.Number][][]byte {
	t.Helper()
	out := map[protowire.Number][][]byte{}
	for len(m) > 0 {
		number, kind, n := protowire.ConsumeTag(m)
		if n < 0 {
			t.Fatal(protowire.ParseError(n))
		}
		m = m[n:]
		size := protowire.ConsumeFieldValue(number, kind, m)
		if size < 0 {
			t.Fatal(protowire.ParseError(size))
		}
		value := m[:size]
		if kind == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(m)
		}
		out[number] = append(out[number], value)
		m = m[size:]
	}
	return out
}

func text(list [][]byte) string { return string(bytes.Join(list, []byte(","))) }

func TestMetadata(t *testing.T) {
	n, s, model := network(t, "resnet18", 2)
	model.Classes, model.Resize = []string{"a", "b"}, 40
	model.Provenance = &nn.Provenance{Job: "j", Dataset: "d", Teacher: "t", Step: 7, Seed: 3, Kernel: "avx2", CodeVersion: "v"}
	data, err := export.ONNX(n, s, export.Config{Model: model, Student: "digest", Own: true, Version: "v"})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, raw := range fields(t, data)[14] {
		entry := fields(t, raw)
		got[text(entry[1])] = text(entry[2])
	}
	for key, want := range map[string]string{
		"pupil.student": "digest", "image.mean": "[0.5,0.4,0.3]", "image.std": "[0.1,0.2,0.3]", "image.size": "32",
		"image.resize": "40", "image.channels": "3", "classes": `["a","b"]`, "image.layout": "NCHW",
		"pupil.provenance": `{"job":"j","dataset":"d","teacher":"t","step":7,"seed":3,"average":false,"kernel":"avx2","code_version":"v"}`,
	} {
		if got[key] != want {
			t.Errorf("%s is %q, want %q", key, got[key], want)
		}
	}
	again, err := export.ONNX(n, s, export.Config{Model: model, Student: "digest", Own: true, Version: "v"})
	if err != nil || !bytes.Equal(again, data) {
		t.Error("the same student gives another file")
	}
}

func TestSafetensors(t *testing.T) {
	n, s, model := network(t, "mobilenet_v3_small", 3)
	plain, err := export.Safetensors(n, s, export.Config{Model: model, Student: "digest"})
	if err != nil {
		t.Fatal(err)
	}
	state := n.NewState()
	if err := n.Import(state, plain); err != nil || !slices.Equal(state.Params, s.Params) || !slices.Equal(state.Buffers, s.Buffers) {
		t.Errorf("it does not come back: %v", err)
	}
	if plain.Metadata["pupil.student"] != "digest" {
		t.Errorf("metadata %v", plain.Metadata)
	}

	head := &export.Head{Classes: []string{"x", "y"}, Weights: make([]float32, 2*n.Features()), Bias: make([]float32, 2)}
	folded, err := export.Safetensors(n, s, export.Config{Model: model, Fold: true, Head: head})
	if err != nil {
		t.Fatal(err)
	}
	weight, _ := folded.Lookup("features.0.0.weight")
	got, err := weight.Float32()
	if err != nil {
		t.Fatal(err)
	}
	value := func(name string) []float32 {
		tensor, ok := plain.Lookup(name)
		if !ok {
			t.Fatalf("no %s", name)
		}
		v, err := tensor.Float32()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	w, gamma, variance := value("features.0.0.weight"), value("features.0.1.weight"), value("features.0.1.running_var")
	for i, v := range w {
		k := i / (len(w) / len(gamma))
		want := float64(v) * float64(gamma[k]) / math.Sqrt(float64(variance[k])+1e-3)
		if math.Abs(float64(got[i])-want) > 1e-6 {
			t.Fatalf("folded weight %d is %v, want %v", i, got[i], want)
		}
	}
	for _, name := range []string{"head.weight", "features.0.0.bias", "classifier.3.bias"} {
		if _, ok := folded.Lookup(name); !ok {
			t.Errorf("no %s", name)
		}
	}
	if _, ok := folded.Lookup("features.0.1.weight"); ok {
		t.Error("a batch norm is left")
	}
}

func TestRefuses(t *testing.T) {
	n, s, model := network(t, "resnet18", 0)
	for want, c := range map[string]export.Config{
		"no classifier of its own": {Model: model, Own: true},
		"one classifier":           {Model: model, Own: true, Head: &export.Head{}},
		"a head of 1 classes":      {Model: model, Head: &export.Head{Classes: []string{"a"}, Bias: []float32{1}, Weights: []float32{1}}},
	} {
		if _, err := export.ONNX(n, s, c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if _, err := export.Safetensors(n, s, c); err == nil {
			t.Errorf("safetensors: %q was accepted", want)
		}
	}
}

// Each target writes each kind of network, the same bytes for the same student, and names classes in its own way.
func TestTargets(t *testing.T) {
	for _, architecture := range testsweep.Every(3, []string{"mobilenet_v2", "mobilenet_v3_small", "plain8", "resnet20", "resnet50"}) {
		n, s, model := network(t, architecture, 3)
		own := export.Config{Model: model, Own: true, Fold: true}
		own.Model.Classes = []string{"a", "b", "</script>"}
		ranges, err := export.Calibrate(n, s, own, [][]byte{bytes.Repeat([]byte{1, 99, 200}, 32*32)})
		if err != nil {
			t.Fatal(err)
		}
		for _, target := range export.Targets() {
			c := own
			files, err := target.Files("x"+target.Ending, n, s, c)
			again, _ := target.Files("x"+target.Ending, n, s, c)
			if err != nil || len(files) < 2 || len(files) != len(again) {
				t.Fatalf("%s, %s: %d files, then %d, %v", target.Name, architecture, len(files), len(again), err)
			}
			for i, f := range files {
				if len(f.Data) == 0 || !bytes.Equal(f.Data, again[i].Data) {
					t.Errorf("%s, %s: %s has %d bytes, then %d", target.Name, architecture, f.Name, len(f.Data), len(again[i].Data))
				}
				if f.Name == "model.js" && bytes.Contains(f.Data, []byte("</script>")) {
					t.Errorf("%s, %s: a class ends the script", target.Name, architecture)
				}
			}
			c.Ranges = ranges
			for _, c.Precision = range target.Shorter {
				shorter, err := target.Files("x"+target.Ending, n, s, c)
				if err != nil || len(shorter[0].Data) > len(files[0].Data) && target.Ending != "" {
					t.Errorf("%s, %s, %s: %d bytes of %d, %v", target.Name, architecture, c.Precision, len(shorter[0].Data), len(files[0].Data), err)
				}
			}
		}
	}
	if _, ok := export.TargetOf("tensorflow"); ok {
		t.Error("there is a target tensorflow")
	}
	tflite, _ := export.TargetOf("tflite")
	opencv, _ := export.TargetOf("opencv")
	for _, c := range [][2]string{
		{tflite.LabelsOf("a/model.tflite"), "a/labelmap.txt"}, {tflite.LabelsOf("a/x.tflite"), "a/x.txt"}, {opencv.LabelsOf("a/x.onnx"), "a/x.txt"},
	} {
		if c[0] != c[1] {
			t.Errorf("names are in %s, not in %s", c[0], c[1])
		}
	}
	for _, c := range []struct {
		target  export.Target
		classes []string
		want    string
	}{
		{tflite, []string{"0", "1"}, "0\n1\n"},
		{tflite, []string{"3 stars", "none"}, "3 stars\nnone\n"},
		{opencv, []string{"3 stars", "none"}, "3 stars\nnone\n"},
		{tflite, []string{"a\nb", "c"}, "a\ufffdb\nc\n"},
	} {
		if got := string(c.target.Names(c.classes)); got != c.want {
			t.Errorf("%s: the names of %q are %q, want %q", c.target.Name, c.classes, got, c.want)
		}
	}
}

// What is computed from pixels is what the network computes; with shorter numbers about that.
func TestCompute(t *testing.T) {
	r := random.New(random.PurposeTest, 3)
	for _, architecture := range []string{"mobilenet_v2", "mobilenet_v3_small", "plain8", "resnet20"} {
		n, s, model := network(t, architecture, 3)
		images, values := make([][]byte, 3), []float32(nil)
		for i := range images {
			for j := range 32 * 32 * 3 {
				v := r.IntN(256)
				images[i] = append(images[i], byte(v))
				values = append(values, float32((float64(v)/255-model.Normalize.Mean[j%3])/model.Normalize.Std[j%3]))
			}
			if back := export.Pixels(values[i*32*32*3:], model); !bytes.Equal(back, images[i]) {
				t.Errorf("%s: pixels do not come back", architecture)
			}
		}
		inference, err := n.NewInference(s, len(images))
		if err != nil {
			t.Fatal(err)
		}
		want, _, err := inference.Run(values)
		if err != nil {
			t.Fatal(err)
		}
		c := export.Config{Model: model}
		if c.Ranges, err = export.Calibrate(n, s, c, images); err != nil {
			t.Fatal(err)
		}
		for precision, tolerance := range map[export.Precision]float64{export.Float32: 1e-5, export.Float16: 5e-3, export.Int8: 0.2} {
			c.Precision = precision
			got, err := export.Compute(n, s, c, images)
			if err != nil {
				t.Fatal(err)
			}
			worst, largest := 0.0, 0.0
			for i, v := range slices.Concat(got...) {
				worst, largest = max(worst, math.Abs(float64(v-want[i]))), max(largest, math.Abs(float64(want[i])))
			}
			if !(worst <= tolerance*largest) || largest == 0 {
				t.Errorf("%s, %s: a difference of %v, the largest value is %v", architecture, precision, worst, largest)
			}
		}
		inference.Close()
	}
	n, s, model := network(t, "resnet20", 3)
	for want, c := range map[string]export.Config{
		"0 ranges":            {Model: model, Precision: export.Int8},
		`precision is "int4"`: {Model: model, Precision: "int4"},
	} {
		if _, err := export.TFLite(n, s, c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := export.Compute(n, s, export.Config{Model: model}, [][]byte{{1}}); err == nil {
		t.Error("an image of one value was taken")
	}
}

func ExampleONNX() {
	c := nn.ModelConfig{Architecture: "mobilenet_v2", Width: 1, Size: 224, Channels: 3}
	n, err := nn.New(c.Config)
	if err != nil {
		fmt.Println(err)
		return
	}
	data, err := export.ONNX(n, n.NewState(), export.Config{Model: c, Fold: true})
	fmt.Println(len(data) > binary.MaxVarintLen64, err)
	// Output: true <nil>
}

// The novelty is the last output, or no output of its own.
func TestOutputsWithNovelty(t *testing.T) {
	n, s, model := network(t, "plain8", 2)
	model.Classes = []string{"a", "b"}
	d := &novelty.Detector{Width: n.Features(), Basis: make([]float32, 2*n.Features()), Limit: 1}
	for _, v := range []struct {
		target string
		class  bool
		want   string
	}{
		{"", false, "features logits probabilities novelty"},
		{"", true, "features logits probabilities"},
		{"onnxruntime", false, "probabilities novelty"},
		{"photoprism", true, "probabilities"},
		{"photoprism", false, "use --novelty class"},
	} {
		target, _ := export.TargetOf(v.target)
		data, err := export.ONNX(n, s, target.Adapt(export.Config{Model: model, Own: true, Detector: d, NoneClass: v.class}))
		if err != nil {
			if !strings.HasSuffix(err.Error(), v.want) {
				t.Errorf("%+v: %v", v, err)
			}
			continue
		}
		var names []string
		for _, output := range fields(t, fields(t, data)[7][0])[12] {
			names = append(names, text(fields(t, output)[1]))
		}
		if got := strings.Join(names, " "); got != v.want {
			t.Errorf("%+v: %s", v, got)
		}
	}
}
