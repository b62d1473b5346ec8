//go:build slow

package trained_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// TestOtherNetworksOfTensorFlow: what would compute something else is refused, and so is what is damaged.
func TestOtherNetworksOfTensorFlow(t *testing.T) {
	n, s := cups(t)
	for _, x := range []struct {
		file, old, replacement, want string
		is                           error
	}{
		{"model.json", `"max_value":6`, `"max_value":null`, "ReLU6", weights.ErrUnknown},
		{"model.json", `"padding":[[0,1],[0,1]]`, `"padding":[[1,1],[1,1]]`, "stride 2", weights.ErrUnknown},
		{"model.json", `"strides":[2,2]`, `"strides":[1,1]`, "stride 2", weights.ErrUnknown},
		{"model.json", `"activation":"relu"`, `"activation":"tanh"`, "softmax", weights.ErrUnknown},
		{"model.json", `["block_4_add",0`, `["features_4_conv_0_0",0`, "", weights.ErrUnknown},
		{"model.json", `group1-shard2of2.bin`, `../group1-shard2of2.bin`, "not in the same folder", nil},
		{"model.json", `group1-shard2of2.bin`, `group1-shard3of3.bin`, "group1-shard3of3.bin", nil},
		{"model.json", `,"group1-shard2of2.bin"`, ``, "end inside", nil},
		{"model.json", `,"group1-shard2of2.bin"`, `,"group1-shard2of2.bin","metadata.json"`, "left over", nil},
		{"model.json", `"modelTopology":{`, `"modelTopology":{"node":[],`, "graph model", nil},
		{"metadata.json", `"cup",`, ``, "1 label, but the network 2 classes", nil},
	} {
		files := teachable(t, n, s, false)
		if !bytes.Contains(files[x.file], []byte(x.old)) {
			t.Fatalf("%s has no %s", x.file, x.old)
		}
		files[x.file] = bytes.Replace(files[x.file], []byte(x.old), []byte(x.replacement), 1)
		_, err := trained.Open(t.Context(), writeAll(t, files), weights.Options{})
		if err == nil || !strings.Contains(err.Error(), x.want) || x.is != nil && !errors.Is(err, x.is) {
			t.Errorf("%s for %s: got %v, want %q", x.replacement, x.old, err, x.want)
		}
	}
}
