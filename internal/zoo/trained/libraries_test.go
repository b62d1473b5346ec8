package trained_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// TestPreprocessor: transformers keeps size and normalisation in a file of its own.
func TestPreprocessor(t *testing.T) {
	_, _, f := network(t, arch.Config{Architecture: "resnet10", Width: 0.125, Outputs: 2, Size: 64, Channels: 3})
	const resnet = `{"architectures": ["ResNetForImageClassification"], "model_type": "resnet"}`
	for _, x := range []struct{ config, text, want, note string }{
		{resnet, `{"size": {"shortest_edge": 224}, "crop_pct": 0.875, "do_normalize": true, "image_mean": [0.4, 0.5, 0.6], "image_std": [0.1, 0.2, 0.3]}`, "224 256 &{[0.4 0.5 0.6] [0.1 0.2 0.3]}", ""},
		{resnet, `{"image_processor_type": "MobileNetV2ImageProcessor", "size": {"shortest_edge": 256}, "crop_size": {"height": 192, "width": 192}, "image_mean": 0.5, "image_std": 0.25}`, "192 256 &{[0.5 0.5 0.5] [0.25 0.25 0.25]}", ""},
		{resnet, `{"size": 96, "do_rescale": false, "image_mean": [51, 102, 153], "image_std": [51, 51, 51]}`, "96 109 &{[0.2 0.4 0.6] [0.2 0.2 0.2]}", ""},
		{resnet, `{"size": 96, "rescale_factor": 0.00784313725490196, "rescale_offset": true, "do_normalize": false}`, "96 109 &{[0.5 0.5 0.5] [0.5 0.5 0.5]}", ""},
		{resnet, `{"size": 96, "do_normalize": false}`, "96 109 &{[0 0 0] [1 1 1]}", ""},
		{resnet, `{"size": 96, "image_mean": [51, 102, 153], "image_std": [51, 51, 51]}`, "96 109 &{[51 102 153] [51 51 51]}", "nearly constant images"},
		{`{"size": 80, "normalize": {"mean": [0, 0, 0], "std": [2, 2, 2]}}`, `{"size": 96, "image_mean": 0.5, "image_std": 0.5}`, "80 80 &{[0 0 0] [2 2 2]}", ""},
		{"", `{"size": 96, "image_mean": 0.5, "image_std": 0.5}`, "96 96 &{[0.5 0.5 0.5] [0.5 0.5 0.5]}", ""},
	} {
		folder := t.TempDir()
		write(t, filepath.Join(folder, "model.safetensors"), f)
		for name, text := range map[string]string{"config.json": x.config, "preprocessor_config.json": x.text} {
			if text == "" {
				continue
			}
			testfile.Write(t, filepath.Join(folder, name), []byte(text))
		}
		m, err := trained.Open(t.Context(), folder, weights.Options{})
		if err != nil {
			t.Errorf("%s: %v", x.text, err)
			continue
		}
		if got := fmt.Sprint(m.Config.Size, m.Config.Resize, m.Config.Normalize); got != x.want {
			t.Errorf("%s and %s give %s, want %s", x.config, x.text, got, x.want)
		}
		if notes := strings.Join(m.Notes, "\n"); (notes == "") != (x.note == "") || !strings.Contains(notes, x.note) {
			t.Errorf("%s: notes %q", x.text, m.Notes)
		}
	}
}

// TestStudentsFileAlone: a student's weights carry its config.json, so that they are the same model without their folder.
func TestStudentsFileAlone(t *testing.T) {
	c := arch.Config{Architecture: "mobilenet_v2_tf", Width: 0.25, Outputs: 2, Size: 64, Channels: 3}
	n, s, f := network(t, c)
	config, err := nn.ModelConfig{Config: c, Normalize: &nn.Normalize{Mean: []float64{0, 0, 0}, Std: []float64{2, 2, 2}}, Classes: []string{"a", "b"}}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	f.Metadata = map[string]string{"pupil.config": string(config)}
	place := write(t, filepath.Join(t.TempDir(), "student.safetensors"), f)
	m, err := trained.Open(t.Context(), place, weights.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := m.Config.Encode(); err != nil || string(got) != string(config) || len(m.Notes) > 0 || !slices.Equal(m.State.Params, s.Params) {
		t.Errorf("other weights, or config %s, notes %q, %v", got, m.Notes, err)
	}
	again := n.NewState()
	if _, _, err := trained.Start(t.Context(), place, n, again, weights.Options{}); err != nil || !slices.Equal(again.Params, s.Params) {
		t.Errorf("it starts with other weights: %v", err)
	}
}
