package tfjs_test

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"pupil/internal/zoo/tfjs"
)

// dense is a network of one layer, whose weights are in w.bin.
const dense = `{"modelTopology": {"class_name": "Sequential", "config": {"name": "all", "layers": [
	{"class_name": "Dense", "config": {"name": "answer", "activation": "softmax", "use_bias": false}}]}},
	"weightsManifest": [{"paths": ["./w.bin"], "weights": [
		{"name": "answer/kernel", "shape": [1, 2], "dtype": "float32", "quantization": {"dtype": "uint8", "scale": 0.5, "min": -1}}]}]}`

// files reads from a map.
func files(all map[string]string) func(name string) ([]byte, error) {
	return func(name string) ([]byte, error) {
		text, ok := all[name]
		if !ok {
			return nil, fs.ErrNotExist
		}
		return []byte(text), nil
	}
}

func Example() {
	m, err := tfjs.Decode([]byte(dense), files(map[string]string{"w.bin": "\x02\x06"}))
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(m.Layers[0].Class, m.Layers[0].Config.Activation, m.Weights["answer/kernel"].Values)
	// Output: Dense softmax [0 2]
}

func TestDecodeRefuses(t *testing.T) {
	for _, x := range []struct{ old, replacement, bin, want string }{
		{"", "", "\x02", "end inside the tensor answer/kernel"},
		{"", "", "\x02\x06\x01", "1 bytes are left over"},
		{`[1, 2]`, `[1000000000000, 0]`, "", "answer/kernel"},
		{`[1, 2]`, `[-1, -2]`, "\x02\x06", "answer/kernel"},
		{`"dtype": "uint8"`, `"dtype": "uint4"`, "\x02\x06", "uint4"},
		{`./w.bin`, `/etc/w.bin`, "", "not in the same folder"},
		{`./w.bin`, `a/../../w.bin`, "", "not in the same folder"},
		{`"Dense"`, `7`, "", "must be a text"},
	} {
		_, err := tfjs.Decode([]byte(strings.Replace(dense, x.old, x.replacement, 1)), files(map[string]string{"w.bin": x.bin}))
		if !errors.Is(err, tfjs.ErrFormat) || !strings.Contains(err.Error(), x.want) {
			t.Errorf("%s for %s: got %v, want %q", x.replacement, x.old, err, x.want)
		}
	}
	if _, err := tfjs.Decode([]byte(dense), files(nil)); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "w.bin") {
		t.Errorf("without its weights: got %v", err)
	}
	inner := `{"class_name": "Dense", "config": {}}`
	for range 20 {
		inner = `{"class_name": "Sequential", "config": {"layers": [` + inner + `]}}`
	}
	if _, err := tfjs.Decode([]byte(`{"modelTopology": `+inner+`}`), files(nil)); !errors.Is(err, tfjs.ErrFormat) {
		t.Errorf("twenty models within each other: got %v", err)
	}
}

// FuzzDecode: whatever the file says, tensors have as many values as their shapes.
func FuzzDecode(f *testing.F) {
	f.Add(dense, "\x02\x06")
	f.Add(strings.Replace(dense, "uint8", "float16", 1), "\x02\x06\x01\x3c")
	f.Add(`{"modelTopology": {"model_config": {"class_name": "Model", "config": {"layers": [{"name": "a", "class_name": "ReLU", "config": {"max_value": 6},
		"inbound_nodes": [[["b", 0, 0, {}]]]}]}}}}`, "")
	f.Fuzz(func(t *testing.T, text, bin string) {
		m, err := tfjs.Decode([]byte(text), files(map[string]string{"w.bin": bin}))
		if err != nil {
			return
		}
		for name, w := range m.Weights {
			n := 1
			for _, d := range w.Shape {
				n *= d
			}
			if n != len(w.Values) {
				t.Errorf("%s is %v and has %d values", name, w.Shape, len(w.Values))
			}
		}
	})
}
