package onnxgraph_test

import (
	"flag"
	"maps"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/encode"
	"pupil/internal/net/infer"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/onnxgraph"
	"pupil/internal/tools/testonnx"
	"pupil/internal/tools/testsweep"
	"pupil/storage/safetensors"
)

var mutants = flag.Uint64("mutants", testsweep.Choose[uint64](500, 3000), "how many files with changed nodes are tried")

// TestMutants changes nodes, which a fuzzer of bytes seldom reaches past the weights. A file must be refused, or run.
func TestMutants(t *testing.T) {
	networks, operators := testonnx.Networks(), []string{"Where", "Mod", "Flatten", "GlobalMaxPool", "Upsample", "CastLike", "Constant", "Reciprocal"}
	for seed := range uint64(10) {
		networks = append(networks, testonnx.Drawn(seed))
	}
	decode := func(n testonnx.Network) *onnxfile.File {
		f, err := onnxfile.Decode(n.File, nil)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	for _, n := range networks {
		for _, node := range decode(n).Nodes {
			operators = append(operators, node.Operator)
		}
	}
	operators = slices.Compact(slices.Sorted(slices.Values(operators)))
	accepted := uint64(0)
	for seed := range *mutants {
		n, r := networks[seed%uint64(len(networks))], random.New(random.PurposeTest, seed)
		f := decode(n)
		for range 1 + r.IntN(3) {
			mutate(f, r, operators)
		}
		if net, err := onnxgraph.Translate(f, n.Height, n.Width); err == nil {
			accepted++
			compute(t, net.Graph, images(n), infer.FreezeConfig{Quantized: r.IntN(2) == 0}, 1, slices.Collect(maps.Values(net.Outputs))...)
		}
	}
	if accepted < *mutants/20 {
		t.Errorf("only %d of %d mutants ran", accepted, *mutants)
	}
}

func mutate(f *onnxfile.File, r *random.Stream, operators []string) {
	numbers := make([]int, r.IntN(5))
	for i := range numbers {
		numbers[i] = []int{0, 0, 1, 1, 1, 2, 2, 3, 4, 5, -1, -1, -2, -5, 1<<31 - 1, -1 << 31}[r.IntN(16)]
	}
	at := r.IntN(len(f.Nodes))
	node, other := &f.Nodes[at], f.Nodes[r.IntN(at+1)]
	replace := func(name string) {
		if i := r.IntN(len(node.In) + 1); i < len(node.In) {
			node.In[i] = name
		} else {
			node.In = append(node.In, name)
		}
	}
	switch r.IntN(7) {
	case 0:
		node.Operator = operators[r.IntN(len(operators))]
	case 1:
		names := slices.Concat(other.In, other.Out, []string{""})
		replace(names[r.IntN(len(names))])
	case 2:
		name := node.Out[0] + "/changed"
		f.Tensors[name] = &safetensors.Tensor{DType: safetensors.I64, Shape: []int{len(numbers)}, Data: encode.Int64(numbers...)}
		replace(name)
	case 3, 4:
		names := append(slices.Sorted(maps.Keys(node.Attributes)), "axis", "axes")
		var a onnxfile.Attribute
		for _, v := range numbers {
			a.Numbers = append(a.Numbers, float64(v))
		}
		node.Attributes[names[r.IntN(len(names))]] = a
	case 5:
		node.In = node.In[:r.IntN(len(node.In)+1)]
	default:
		f.Outputs = []onnxfile.Port{{Name: node.Out[0]}, {Name: other.Out[0]}}
	}
}
