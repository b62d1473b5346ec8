package onnxgraph_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/onnxgraph"
	"pupil/internal/tools/testonnx"
)

// images are a batch for a network, from 0 to 255 for one of faces.
func images(n testonnx.Network) []float32 {
	values, r := make([]float32, cmp.Or(n.Batch, 3)*n.Height*n.Width*n.Channels), random.New(random.PurposeInit, 1)
	for i := range values {
		if values[i] = float32(r.Uniform(-2, 2)); n.Name == "face" {
			values[i] = 128 + 64*values[i]
		}
	}
	return values
}

func translate(data []byte, height, width int) (*onnxfile.File, *onnxgraph.Network, error) {
	f, err := onnxfile.Decode(data, nil)
	if err != nil {
		return nil, nil, err
	}
	net, err := onnxgraph.Translate(f, height, width)
	return f, net, err
}

// compute runs a graph, and returns some values.
func compute(t testing.TB, g *graph.Graph, images []float32, c infer.FreezeConfig, threads int, values ...int) (outputs [][]float32) {
	t.Helper()
	frozen, err := infer.Freeze(g, c)
	if err != nil {
		t.Fatal(err)
	}
	distinct := slices.Compact(slices.Sorted(slices.Values(values)))
	i, err := infer.New(frozen, infer.Config{Batch: len(images) / g.Values[0].Len(), Values: distinct, Places: make(chan struct{}, threads)})
	if err == nil {
		err = i.Run(images)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range values {
		outputs = append(outputs, i.Value(v))
	}
	return outputs
}

// run returns a file's outputs, in its order.
func run(t *testing.T, n testonnx.Network, images []float32, c infer.FreezeConfig, threads int) [][]float32 {
	t.Helper()
	f, net, err := translate(n.File, n.Height, n.Width)
	if err != nil {
		t.Fatalf("%s: %v", n.Name, err)
	}
	var values []int
	for _, p := range f.Outputs {
		values = append(values, net.Outputs[p.Name])
	}
	return compute(t, net.Graph, images, c, threads, values...)
}

// distance is the largest difference over the largest value.
func distance(t *testing.T, got, want []float32) float64 {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%d values, want %d", len(got), len(want))
	}
	worst, largest := 0.0, 1e-9
	for i, w := range want {
		worst, largest = max(worst, math.Abs(float64(got[i]-w))), max(largest, math.Abs(float64(w)))
	}
	return worst / largest
}

func TestBitsDependOnNeitherBatchNorThreads(t *testing.T) {
	networks := testonnx.Networks()
	for seed := range uint64(60) {
		networks = append(networks, testonnx.Drawn(seed))
	}
	for _, n := range networks {
		n.Batch = 5
		all, plain := images(n), [][]float32(nil)
		for _, c := range []infer.FreezeConfig{{}, {Quantized: true}} {
			together, alone := run(t, n, all, c, 3), run(t, n, all[len(all)/5*4:], c, 1)
			if plain == nil {
				plain = together
			}
			for k, last := range alone {
				if !slices.Equal(last, together[k][4*len(last):]) {
					t.Errorf("%s, %+v: output %d of an image depends on the others", n.Name, c, k)
				}
				if d := distance(t, together[k], plain[k]); !(d < 0.05) {
					t.Errorf("%s: integers change output %d by %.2g", n.Name, k, d)
				}
			}
		}
	}
}

// TestFusion: what exporters spell with many nodes becomes the operations that are fast.
func TestFusion(t *testing.T) {
	want := map[string]string{
		"resnet":               "average 1, average pool 2, convolution 5, grouped 2, linear 3, max pool 1, scale 1, sigmoid 1",
		"efficientnet":         "activation 4, average pool 2, convolution 3, depthwise 2, linear 3, scale 1, sigmoid 1",
		"mobilenet":            "average pool 2, convolution 3, depthwise 1, linear 4, scale 1, softmax 1",
		"convnext at opset 13": "", // as at opset 20
		"detector":             "add 1, convolution 5, depthwise 5, max pool 1, nearest 1, sigmoid 2",
	}
	for _, n := range testonnx.Networks() {
		_, net, err := translate(n.File, n.Height, n.Width)
		if err != nil {
			t.Fatal(err)
		}
		counts, parts := map[graph.Type]int{}, []string(nil)
		for _, o := range net.Graph.Fuse(slices.Collect(maps.Values(net.Outputs))...).Ops {
			counts[o.Type]++
		}
		for _, kind := range slices.Sorted(maps.Keys(counts)) {
			parts = append(parts, fmt.Sprint(kind, " ", counts[kind]))
		}
		got := strings.Join(parts, ", ")
		if n.Name == "convnext" {
			want["convnext at opset 13"] = got
		}
		if list, ok := want[n.Name]; ok && got != list {
			t.Errorf("%s has %s; want %s", n.Name, got, list)
		}
	}
}

func TestRefusals(t *testing.T) {
	type (
		builder = *testonnx.Builder
		a       = testonnx.A
	)
	const x = testonnx.Input
	grown := func(b builder, channels int) string { return b.Op("Pad", x, b.Ints(0, 0, 0, 0, 0, channels, 0, 0)) }
	repeated := func(times int, y string, step func(string) string) string {
		for range times {
			y = step(y)
		}
		return y
	}
	for want, build := range map[string]func(b builder) string{
		"unsupported operators Einsum, LSTM;":                        func(b builder) string { return b.Op("LSTM", b.Op("Einsum", b.Op("LSTM", x))) },
		"the file is quantized":                                      func(b builder) string { return b.Op("DequantizeLinear", x) },
		`Erf "t1": the operator is supported only as a part of GELU`: func(b builder) string { return b.Op("Erf", x) },
		"as attention does":                                          func(b builder) string { return b.Op("MatMul", x, x) },
		"depends on itself":                                          func(b builder) string { return b.Node("Relu", nil, []string{"y"}, "y")[0] },
		`nothing makes the tensor "y"`:                               func(b builder) string { return b.Op("Relu", "y") },
		"is not computed from the image":                             func(b builder) string { return b.Op("Shape", x) },
		"do not fit an input of 3":                                   func(b builder) string { return b.Conv(x, 4, 4, 3, 1, 1) },
		"training mode":                                              func(b builder) string { return b.With("BatchNormalization", a{"training_mode": 1}, x) },
		"the image is too small":                                     func(b builder) string { return b.With("MaxPool", a{"kernel_shape": []int{33, 33}}, x) },
		"only padding with zeros":                                    func(b builder) string { return b.With("Pad", a{"mode": "edge"}, x, b.Ints(0, 0, 1, 1, 0, 0, 1, 1)) },
		"the limit is 134217728 elements":                            func(b builder) string { return grown(b, 1<<20) },
		"MB for one image of 32 x 32":                                func(b builder) string { return grown(b, 1<<16) },
		"billion multiply-adds": func(b builder) string {
			return repeated(2000, grown(b, 1<<10), func(y string) string { return b.Op("Sqrt", y) })
		},
		"more than 10000 operations": func(b builder) string { return repeated(10001, x, func(y string) string { return b.Op("Relu", y) }) },
		"more than 20000 nodes": func(b builder) string {
			return repeated(20001, x, func(y string) string { return b.Op("Identity", y) })
		},
		"far more numbers than the file": func(b builder) string { return b.Op("Conv", x, b.Op("ConstantOfShape", b.Ints(1<<20, 3, 5, 5))) },
		"unfold to far more numbers": func(b builder) string {
			body := b.Subgraph([]int{0, 0, 0}, func(in []string) []string { return in[1:] })
			return b.With("Loop", a{"body": body}, b.Int(1<<30), "", x)
		},
	} {
		b := testonnx.New(1, 17, 1, 3, 32, 32)
		if _, _, err := translate(b.File(build(b)), 32, 32); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want %q", err, want)
		}
	}
}

// survive reads any file. If that is accepted, it must also run.
func survive(t *testing.T, data []byte) {
	f, net, err := translate(data, testonnx.Size, testonnx.Size)
	if err != nil {
		return
	}
	if !slices.ContainsFunc(net.Graph.Values, func(s graph.Shape) bool { return s.Len() > 1<<16 }) {
		compute(t, net.Graph, make([]float32, 2*net.Graph.Values[0].Len()), infer.FreezeConfig{Quantized: len(data)%2 == 0}, 1,
			slices.Collect(maps.Values(net.Outputs))...)
	}
	if m, err := onnxgraph.NewModel(f, onnxgraph.Options{Size: testonnx.Size, Classifier: len(data)%3 == 0}); err == nil && m.Graph.Shape(graph.Pooled).C < 1 {
		t.Error("a model without features")
	}
}

func FuzzTranslate(f *testing.F) {
	for _, n := range testonnx.Networks() {
		f.Add(n.File)
	}
	for seed := range uint64(20) {
		f.Add(testonnx.Drawn(seed).File)
	}
	f.Fuzz(survive)
}
