package weights_test

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/torchfile"
	"pupil/internal/zoo/weights"
	"pupil/storage/safetensors"
)

func TestStrangers(t *testing.T) {
	for text, want := range map[string]string{
		"version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 9\n": "git lfs pull",
		"\x08\x08\x12\x05pupil and what follows":                             "not a valid ONNX file",
		zipped(t, "features.npy"):                                            "a .npy file from np.save",
		"name,f0\na.png,0.5\n":                                               "a .npy file from np.save",
		"":                                                                   "give a safetensors",
	} {
		file := filepath.Join(t.TempDir(), "resnet18.pth")
		testfile.Write(t, file, []byte(text))
		if _, err := lookup.Open(t.Context(), file, weights.Options{}); !errors.Is(err, weights.ErrFormat) || !strings.Contains(err.Error(), want) ||
			!strings.Contains(err.Error(), "resnet18.pth") {
			t.Errorf("%q: got %v", text, err)
		}
	}
	if _, err := weights.Decode([]byte("PK\x03\x04")); !errors.Is(err, torchfile.ErrFormat) {
		t.Errorf("half a zip archive: got %v", err)
	}
}

// zipped is a zip archive with some names.
func zipped(t *testing.T, names ...string) string {
	t.Helper()
	var b strings.Builder
	w := zip.NewWriter(&b)
	for _, name := range names {
		if _, err := w.Create(name); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestUnknownNetworks(t *testing.T) {
	tensor := func(name string, shape ...int) safetensors.Tensor {
		n := 1
		for _, d := range shape {
			n *= d
		}
		return safetensors.FromFloat32(name, shape, make([]float32, n))
	}
	for want, tensors := range map[string][]safetensors.Tensor{
		"its first convolution takes 4 channels":                              {tensor("conv1.weight", 64, 4, 7, 7)},
		"it begins with blocks.0.attn.qkv.weight [3 1]":                       {tensor("blocks.0.attn.qkv.weight", 3, 1)},
		"the closest match, resnet10_cifar: layer1.0.conv2.weight is missing": {tensor("conv1.weight", 2, 3, 3, 3), tensor("layer1.0.conv1.weight", 2, 2, 3, 3)},
		"its tensor names are those of MobileNetV2":                           {tensor("features.0.0.weight", 8, 3, 3, 3), tensor("features.1.conv.0.0.weight", 8, 1, 3, 3)},
	} {
		data, err := (&safetensors.File{Tensors: tensors}).Encode()
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(t.TempDir(), "a.safetensors")
		testfile.Write(t, file, data)
		if _, err := lookup.Open(t.Context(), file, weights.Options{}); !errors.Is(err, weights.ErrUnknown) || !strings.Contains(err.Error(), want) ||
			!strings.Contains(err.Error(), "ONNX, and any network can teach") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func Example() {
	m, err := lookup.Open(context.Background(), "../../../deploy/examples/fashion-teacher", weights.Options{})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(m.Config.Architecture, m.Config.Width, m.Config.Outputs, m.Config.Size)
	// Output: resnet10_cifar 0.25 10 28
}
