package trained_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testonnx"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// ended is a backbone with the tensors map and pool, of 40 channels, and one output for each chain. A chain such as "pool 3 Relu =y" has a tensor,
// then linear layers by their widths and operators by their names, and perhaps a name for the result.
func ended(chains string) func(*testonnx.Builder) []string {
	return func(b *testonnx.Builder) (outputs []string) {
		b.Node("Relu", nil, []string{b.Conv(testonnx.Input, 3, 40, 3, 8, 1)}, "map")
		b.Node("Flatten", nil, []string{b.Op("GlobalAveragePool", "map")}, "pool")
		for chain := range strings.SplitSeq(chains, ",") {
			steps := strings.Fields(chain)
			x, width := steps[0], 40
			for _, step := range steps[1:] {
				in := width
				switch _, err := fmt.Sscan(step, &width); {
				case err == nil && x == "map":
					x = b.Conv(x, in, width, 1, 1, 1)
				case err == nil:
					x = b.Op("MatMul", x, b.Weights(in, in, width))
				case step[0] == '=':
					x = b.Node("Identity", nil, []string{x}, step[1:])[0]
				case step == "Transpose":
					x = b.With(step, testonnx.A{"perm": []int{0, 2, 3, 1}}, x)
				default:
					x = b.Op(step, x)
				}
			}
			outputs = append(outputs, x)
		}
		return outputs
	}
}

func TestWhereFeaturesEnd(t *testing.T) {
	const timm = `"pretrained_cfg": {"mean": [0.5, 0.5, 0.5], "std": [0.5, 0.5, 0.5]}, "num_classes": `
	for _, c := range []struct{ chains, keys, want string }{ // want has the features, logits, classes and notes, or the error
		{"pool 2", "", "40 0 [] [model.onnx ends with only 2 numbers"},
		{"pool 1 Tanh", "", "40 0 [] [model.onnx ends with only 1 number"},
		{"pool 64 Relu 2", `"outputs": 2`, "40 2 [] []"},
		{"pool 2 Elu", `"outputs": 2`, "40 2 [] []"},
		{"pool 2 =y", `"features": "y"`, "2 0 [] []"},
		{"pool 8 =embedding", "", "8 0 [] []"},
		{"pool 8", points, "8 0 [] []"},
		{"pool 8 LpNormalization", "", "8 0 [] []"},
		{"pool 100", "", "100 0 [] [model.onnx has 100 outputs"},
		{"pool 64 Selu", "", "64 0 [] [model.onnx ends with Selu"},
		{"pool 100 Softmax Log", "", "40 100 [] []"},
		{"pool 100 ArgMax", "", "40 100 [] []"},
		{"pool 100 Sigmoid", "", "40 100 [] [model.onnx ends with a sigmoid"},
		{"pool 1 Sigmoid", `"outputs": 1`, "40 2 [] []"},
		{"pool 1 Sigmoid", `"classes": ["cat"]`, "40 2 [not cat cat] []"},
		{"pool 1", `"classes": ["cat", "dog"]`, "40 2 [cat dog] []"},
		{"pool 1 Sigmoid", `"classes": ["cat"], "task": "tags", "version": 1`, "40 1 [cat] []"},
		{"pool 1 Sigmoid", `"outputs": 3`, "one score, for two classes"},
		{"map 3 GlobalAveragePool Flatten Softmax", "", "40 3 [] []"},
		{"map", "", "40 0 [] [model.onnx ends with a map of 4 x 4"},
		{"map Transpose", "", "40 0 [] [model.onnx ends with a map of 4 x 4"},
		{"map, pool", timm + "7", "40 0 [] []"},
		{"pool 64", timm + "7", "64 0 [] []"},
		{"pool 5 Softmax", timm + "7", "has 7 outputs or classes, but the network has 5"},
		{"pool 64 =a, a LpNormalization", "", "64 0 [] []"},
		{"pool 100 =a, a Softmax", "", "40 100 [] []"},
		{"pool 100, pool 64", `"outputs": 100`, "64 100 [] []"},
		{"pool 2 Softmax, pool 3 Softmax", "", "40 0 [] [model.onnx has several classifiers"},
		{"pool 2 Softmax, pool 3 Softmax =b", `"logits": "b"`, "40 3 [] []"},
		{"pool, pool 64 =b", "", `"pool" (40 numbers), "b" (64 numbers); to choose one, add "features"`},
		{"pool, pool 64 =b", `"features": "b"`, "64 0 [] []"},
		{"pool 64 =a Relu 3 Softmax", `"features": "a"`, "64 3 [] []"},
		{"pool LSTM", `"features": "map"`, `40 0 [] [model.onnx is read only as far as "map"`},
		{"pool LSTM", "", "unsupported operator LSTM"},
		{"pool Elu 64", "", "unsupported operator Elu"},
		{"map Elu Flatten", "", "unsupported operator Elu"},
		{"pool", `"features": "pol"`, `"pool" (Flatten)`},
		{"pool", `"features": 40`, "features must be the name of a tensor"},
	} {
		m, err := trained.Open(t.Context(), folderWith(t, onnxFiles(ended(c.chains), 30, "", strings.TrimSuffix(halves+","+c.keys, ","))), weights.Options{})
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%+v: %v", c, err)
			}
		} else if got := fmt.Sprint(m.Network.Features(), m.Config.Outputs, m.Config.Classes, m.Notes); !strings.HasPrefix(got, c.want) ||
			len(outputsOf(t, m.Network, m.State, false)) != m.Network.Features()+m.Config.Outputs {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestONNXWithFreeChannelsLast(t *testing.T) {
	b := testonnx.New(1, 17, 0, 0, 0, 0)
	x := b.Conv(b.With("Transpose", testonnx.A{"perm": []int{0, 3, 1, 2}}, testonnx.Input), 1, 8, 3, 1, 1)
	files := map[string][]byte{"model.onnx": b.File(b.Op("GlobalAveragePool", x)), "config.json": []byte(`{"size": 9, "normalize": {"mean": [0], "std": [1]}}`)}
	if c := mustOpen(t, folderWith(t, files), weights.Options{}).Config; c.Channels != 1 {
		t.Errorf("%d channels", c.Channels)
	}
}

func TestONNXRepositoryOnDisk(t *testing.T) {
	files := onnxFiles(testonnx.Face, 30, "weights.data", halves)
	folder := folderWith(t, map[string][]byte{
		"config.json": files["config.json"], "onnx/model.onnx": files["model.onnx"], "onnx/weights.data": files["weights.data"], "onnx/model_int8.onnx": {1},
	})
	if m := mustOpen(t, folder, weights.Options{}); m.File != "onnx/model.onnx" || m.Network.Features() != 16 {
		t.Errorf("%s has %d features", m.File, m.Network.Features())
	}
	if _, err := trained.Open(t.Context(), filepath.Join(folder, "onnx"), weights.Options{}); err == nil || !strings.Contains(err.Error(), "the folder above") {
		t.Errorf("the inner folder: %v", err)
	}
}
