package trained_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage/safetensors"
)

// folderOf writes weights with files next to them.
func folderOf(t *testing.T, f *safetensors.File, files ...string) string {
	t.Helper()
	folder := t.TempDir()
	write(t, filepath.Join(folder, "model.safetensors"), f)
	for file := range slices.Chunk(files, 2) {
		testfile.Write(t, filepath.Join(folder, file[0]), []byte(file[1]))
	}
	return folder
}

// views are the images of testdata as a model's network gets them.
func views(t *testing.T, c nn.ModelConfig) (all []float32) {
	t.Helper()
	view, err := c.PlainView()
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		image, _, err := augment.Interpolated.Decode(testfile.Read(t, fmt.Sprintf("testdata/%d.jpg", i)), 3, view.Background(), augment.MaxPixels)
		if err != nil {
			t.Fatal(err)
		}
		values := make([]float32, view.Len())
		view.Apply(values, image, augment.Key{})
		all = append(all, values...)
	}
	return all
}

// TestPixelsOfLibraries holds the pixels to those of timm and transformers, to the bit, also where their files leave keys out.
func TestPixelsOfLibraries(t *testing.T) {
	var cases []struct {
		Files  map[string]json.RawMessage
		Pixels string
	}
	testfile.JSON(t, testfile.Read(t, "testdata/preparations.json"), &cases)
	_, _, f := network(t, arch.Config{Architecture: "resnet10", Width: 0.125, Outputs: 2, Size: 64, Channels: 3})
	for _, c := range cases {
		for name, text := range c.Files {
			m, err := trained.Open(t.Context(), folderOf(t, f, name, "\ufeff"+string(text)), weights.Options{})
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			m.Config.Normalize = nil
			var pixels []byte
			for _, v := range views(t, m.Config) {
				pixels = append(pixels, byte(math.Round(255*float64(v))))
			}
			if fmt.Sprintf("%x", sha256.Sum256(pixels)) != c.Pixels {
				t.Errorf("%s: other pixels than the library's, with %+v", text, m.Config)
			}
		}
	}
}

// TestKeysThatCannotBeFollowed: each is refused by its name.
func TestKeysThatCannotBeFollowed(t *testing.T) {
	_, _, f := network(t, arch.Config{Architecture: "resnet18", Width: 0.125, Outputs: 2, Size: 64, Channels: 3})
	for file, cases := range map[string]map[string]string{
		"config.json": {
			"resnetblur18":              `{"architecture": "resnetblur18", "num_classes": 2}`,
			"global_pool":               `{"architecture": "resnet18", "num_classes": 2, "global_pool": "max"}`,
			"model_args.output_stride":  `{"architecture": "resnet18", "model_args": {"drop_rate": 0.1, "output_stride": 8}}`,
			"model_args.act_layer":      `{"model_type": "timm_wrapper", "architecture": "resnet18", "model_args": {"act_layer": "silu"}}`,
			"model_args.block_args":     `{"architecture": "resnet18", "model_args": {"block_args": {"attn_layer": "se"}}}`,
			"crop_mode":                 `{"architecture": "resnet18", "pretrained_cfg": {"crop_mode": "border"}}`,
			"mean is [0.1 0.2]":         `{"architecture": "resnet18", "pretrained_cfg": {"mean": [0.1, 0.2]}}`,
			"bn_eps":                    `{"architecture": "resnet18", "model_args": {"bn_eps": -1}}`,
			"crop_pct":                  `{"architecture": "resnet18", "pretrained_cfg": {"crop_pct": 1.1}}`,
			"interpolation":             `{"architecture": "resnet18", "interpolation": "lanczos", "input_size": [3, 64, 64]}`,
			"input_size":                `{"architecture": "resnet18", "pretrained_cfg": {"input_size": [3, 64, 32]}}`,
			"downsample_in_first_stage": `{"model_type": "resnet", "downsample_in_first_stage": true}`,
			"downsample_in_bottleneck":  `{"model_type": "resnet", "downsample_in_bottleneck": true}`,
			"hidden_act":                `{"model_type": "resnet", "hidden_act": "gelu"}`,
		},
		"preprocessor_config.json": {
			"resample":              `{"resample": 0}`,
			"image_std [1 2]":       `{"image_std": [1, 2]}`,
			"do_resize":             `{"do_resize": false}`,
			"do_center_crop":        `{"size": {"shortest_edge": 64}, "do_center_crop": false}`,
			"not square":            `{"size": {"height": 64, "width": 32}}`,
			"do_flip_channel_order": `{"do_flip_channel_order": true}`,
		},
	} {
		for key, text := range cases {
			_, err := trained.Open(t.Context(), folderOf(t, f, file, text), weights.Options{})
			if err == nil || !strings.Contains(err.Error(), key) || !strings.Contains(err.Error(), file) {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}

// TestResNetInASequential: fastai numbers the parts of a ResNet, and puts a head of its own behind it.
func TestResNetInASequential(t *testing.T) {
	_, s, f := network(t, arch.Config{Architecture: "resnet18", Width: 0.125, Size: 64, Channels: 3})
	for _, prefix := range []string{"", "0.", "model.0."} {
		numbered := renamed(f, "^conv1", prefix+"0", "^bn1", prefix+"1", "^layer1", prefix+"4", "^layer2", prefix+"5", "^layer3", prefix+"6", "^layer4", prefix+"7")
		numbered.Tensors = append(numbered.Tensors, safetensors.FromFloat32("9.4.weight", []int{2, 128}, make([]float32, 256)))
		m, err := trained.Open(t.Context(), folderOf(t, numbered), weights.Options{})
		if err != nil {
			t.Fatalf("%q: %v", prefix, err)
		}
		if !slices.Equal(m.State.Params, s.Params) || !strings.Contains(m.Notes[0], "left out") {
			t.Errorf("%q: other weights, or the notes %q", prefix, m.Notes)
		}
	}
}

// TestHeadWithAWeightNorm: DINO's head ends in such a layer, whose names depend on the version of PyTorch.
func TestHeadWithAWeightNorm(t *testing.T) {
	_, s, f := network(t, arch.Config{Architecture: "resnet18", Width: 0.125, Size: 64, Channels: 3})
	for length, direction := range map[string]string{"weight_g": "weight_v", "parametrizations.weight.original0": "parametrizations.weight.original1"} {
		dino := renamed(f, "^", "backbone.")
		dino.Tensors = append(dino.Tensors, safetensors.FromFloat32("head.last_layer."+length, []int{2, 1}, make([]float32, 2)),
			safetensors.FromFloat32("head.last_layer."+direction, []int{2, 64}, make([]float32, 128)))
		if m, err := trained.Open(t.Context(), folderOf(t, dino), weights.Options{}); err != nil || !slices.Equal(m.State.Params, s.Params) {
			t.Errorf("%s: other weights, or %v", direction, err)
		}
	}
}
