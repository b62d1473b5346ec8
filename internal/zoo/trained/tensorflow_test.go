package trained_test

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage/safetensors"
)

// object is one of JSON.
type object = map[string]any

// keras writes a MobileNetV2 as TensorFlow.js saves it: layers in the order in which they run, and weights in one file.
type keras struct {
	layers    []object
	manifest  []object
	bin       []byte
	last      string
	quantized bool // weights are kept in 16 bits
}

func (k *keras) layer(class, name string, config object, inputs ...string) {
	config["name"] = name
	if inputs == nil {
		inputs = []string{k.last}
	}
	var nodes []any
	for _, in := range inputs {
		nodes = append(nodes, []any{in, 0, 0, object{}})
	}
	l := object{"class_name": class, "name": name, "config": config, "inbound_nodes": []any{nodes}}
	if k.last == "" {
		l["inbound_nodes"] = []any{}
	}
	k.layers, k.last = append(k.layers, l), name
}

// weights writes a tensor of torchvision's with its dimensions in another order.
func (k *keras) weights(t *testing.T, f *safetensors.File, name, theirs string, order ...int) {
	t.Helper()
	tensor, ok := f.Lookup(name)
	if !ok {
		t.Fatalf("there is no %s", name)
	}
	v, err := tensor.Float32()
	if err != nil {
		t.Fatal(err)
	}
	shape, steps := make([]int, len(order)), make([]int, len(order))
	for i, d := range order {
		shape[i], steps[i] = tensor.Shape[d], 1
		for _, n := range tensor.Shape[d+1:] {
			steps[i] *= n
		}
	}
	entry := object{"name": theirs, "shape": shape, "dtype": "float32"}
	low, high := slices.Min(v), slices.Max(v)
	scale := math.Max(float64(high-low)/65535, 1e-30)
	if k.quantized {
		entry["quantization"] = object{"dtype": "uint16", "scale": scale, "min": low}
	}
	k.manifest = append(k.manifest, entry)
	for i := range v {
		at, rest := 0, i
		for d, s := range slices.Backward(shape) {
			at += rest % s * steps[d]
			rest /= s
		}
		if k.quantized {
			k.bin = binary.LittleEndian.AppendUint16(k.bin, uint16(math.Round(float64(v[at]-low)/scale)))
		} else {
			k.bin = binary.LittleEndian.AppendUint32(k.bin, math.Float32bits(v[at]))
		}
	}
}

func (k *keras) conv(t *testing.T, f *safetensors.File, conv, norm string, size, stride int, depthwise, active bool) {
	t.Helper()
	name := strings.ReplaceAll(conv, ".", "_")
	config := object{
		"kernel_size": []int{size, size}, "strides": []int{stride, stride}, "padding": "same", "activation": "linear", "use_bias": false,
		"dilation_rate": []int{1, 1},
	}
	if stride == 2 {
		k.layer("ZeroPadding2D", name+"_pad", object{"padding": [][]int{{0, 1}, {0, 1}}})
		config["padding"] = "valid"
	}
	if depthwise {
		k.layer("DepthwiseConv2D", name, config)
		k.weights(t, f, conv+".weight", name+"/depthwise_kernel", 2, 3, 0, 1)
	} else {
		k.layer("Conv2D", name, config)
		k.weights(t, f, conv+".weight", name+"/kernel", 2, 3, 1, 0)
	}
	k.layer("BatchNormalization", name+"_BN", object{"epsilon": 0.001, "momentum": 0.999})
	for ours, theirs := range map[string]string{"weight": "gamma", "bias": "beta", "running_mean": "moving_mean", "running_var": "moving_variance"} {
		k.weights(t, f, norm+"."+ours, name+"_BN/"+theirs, 0)
	}
	if active {
		k.layer("ReLU", name+"_relu", object{"max_value": 6})
	}
}

// teachable are the files of an image model of Teachable Machine with the weights of a network.
func teachable(t *testing.T, n *nn.Network, s *graph.State, quantized bool) map[string][]byte {
	t.Helper()
	f, k := n.Export(s), &keras{quantized: quantized}
	size := n.Config().Size
	k.layer("InputLayer", "input_1", object{"batch_input_shape": []any{nil, size, size, 3}, "dtype": "float32"})
	k.conv(t, f, "features.0.0", "features.0.1", 3, 2, false, true)
	channels, _ := f.Lookup("features.0.0.weight")
	width := channels.Shape[0]
	for i, stride := range []int{1, 2, 1, 2, 1, 1, 2, 1, 1, 1, 1, 1, 1, 2, 1, 1, 1} {
		in, block, part := k.last, fmt.Sprintf("features.%d.conv.", i+1), 0
		if i > 0 {
			k.conv(t, f, block+"0.0", block+"0.1", 1, 1, false, true)
			part++
		}
		k.conv(t, f, fmt.Sprint(block, part, ".0"), fmt.Sprint(block, part, ".1"), 3, stride, true, true)
		project := fmt.Sprint(block, part+1)
		k.conv(t, f, project, fmt.Sprint(block, part+2), 1, 1, false, false)
		out, _ := f.Lookup(project + ".weight")
		if stride == 1 && out.Shape[0] == width {
			k.layer("Add", fmt.Sprintf("block_%d_add", i), object{}, in, k.last)
		}
		width = out.Shape[0]
	}
	k.conv(t, f, "features.18.0", "features.18.1", 1, 1, false, true)
	base := object{"class_name": "Model", "config": object{"name": "model1", "layers": k.layers}}
	for _, dense := range []string{"0", "2"} {
		k.weights(t, f, "classifier."+dense+".weight", "dense_"+dense+"/kernel", 1, 0)
	}
	k.weights(t, f, "classifier.0.bias", "dense_0/bias", 0)
	sequential := func(name string, layers ...object) object {
		return object{"class_name": "Sequential", "config": object{"name": name, "layers": layers}}
	}
	top := sequential("sequential_4", sequential("sequential_1", base, object{"class_name": "GlobalAveragePooling2D", "config": object{"name": "pool"}}),
		sequential("sequential_3", object{"class_name": "Dense", "config": object{"name": "dense_0", "activation": "relu", "use_bias": true}},
			object{"class_name": "Dense", "config": object{"name": "dense_2", "activation": "softmax", "use_bias": false}}))
	half := len(k.bin)/2 + 1 // a tensor may begin in one file and end in the next
	files := map[string][]byte{"group1-shard1of2.bin": k.bin[:half], "group1-shard2of2.bin": k.bin[half:]}
	paths := []string{"./group1-shard1of2.bin", "group1-shard2of2.bin"}
	for name, v := range map[string]any{
		"model.json":    object{"modelTopology": top, "weightsManifest": []any{object{"paths": paths, "weights": k.manifest}}},
		"metadata.json": object{"labels": []string{"cup", "spoon"}, "imageSize": size, "packageName": "@teachablemachine/image"},
	} {
		data := testfile.Marshal(t, v)
		files[name] = data
	}
	return files
}

func writeAll(t *testing.T, files map[string][]byte) (folder string) {
	t.Helper()
	folder = t.TempDir()
	for name, data := range files {
		testfile.Write(t, filepath.Join(folder, name), data)
	}
	return folder
}

// cups is a network as Teachable Machine trains it: two classes, whose layer has no bias.
func cups(t *testing.T) (*nn.Network, *graph.State) {
	t.Helper()
	n, s, _ := network(t, arch.Config{Architecture: "mobilenet_v2_tf", Width: 0.35, Outputs: 2, Hidden: 7, Size: 96, Channels: 3})
	for i := range s.Buffers {
		s.Buffers[i] = 0.5 + float32(i%7)/10
	}
	return n, s
}

func TestTeachableMachine(t *testing.T) {
	n, s := cups(t)
	files := teachable(t, n, s, false)
	folder := writeAll(t, files)
	var packed bytes.Buffer
	z := zip.NewWriter(&packed)
	for name, data := range files {
		w, err := z.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(data); err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	archive := writeAll(t, map[string][]byte{"converted_tfjs.zip": packed.Bytes()})
	digest := ""
	for _, place := range []string{folder, filepath.Join(folder, "model.json"), filepath.Join(archive, "converted_tfjs.zip"), archive} {
		m, err := trained.Open(t.Context(), place, weights.Options{Size: 64})
		if err != nil {
			t.Fatal(err)
		}
		if m.Config.Config != n.Config() || !slices.Equal(m.Config.Classes, []string{"cup", "spoon"}) || len(m.Notes) > 0 ||
			math.Abs(m.Config.Normalize.Mean[2]-127./255) > 1e-9 || math.Abs(m.Config.Normalize.Std[0]-127./255) > 1e-9 {
			t.Errorf("%s: config %+v, notes %q", place, m.Config, m.Notes)
		}
		if !slices.Equal(m.State.Params, s.Params) || !slices.Equal(m.State.Buffers, s.Buffers) {
			t.Errorf("%s: other weights", place)
		}
		if digest == "" {
			digest = m.Digest
		}
		if m.Digest != digest {
			t.Errorf("%s: digest %s, want %s", place, m.Digest, digest)
		}
	}

	files = teachable(t, n, s, true)
	m, err := trained.Open(t.Context(), writeAll(t, files), weights.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for i, v := range m.State.Params {
		if math.Abs(float64(v-s.Params[i])) > 1e-4 {
			t.Fatalf("kept in 16 bits, parameter %d is %v, want %v", i, v, s.Params[i])
		}
	}
}
