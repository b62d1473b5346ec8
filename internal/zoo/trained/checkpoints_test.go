package trained_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// TestWhatElseIsInACheckpoint: another network and the state of a loss besides the network's tensors are left out, and that is said.
func TestWhatElseIsInACheckpoint(t *testing.T) {
	c := arch.Config{Architecture: "resnet10", Width: 0.125, Outputs: 2, Size: 64, Channels: 3}
	n, s, f := network(t, c)
	other := n.NewState()
	n.Init(other, 9)
	one := safetensors.FromFloat32("criterion.weight", []int{2}, []float32{1, 2})
	counter := safetensors.FromInt64("n_averaged", nil, []int64{3})
	average := renamed(n.Export(other), "^", "ema_model.").Tensors
	model1 := renamed(f, "^", "model.").Tensors
	for name, x := range map[string]struct {
		tensors []safetensors.Tensor
		note    string
	}{
		"Lightning":         {append(slices.Clone(model1), one), "under model. are loaded; left out: 1"},
		"Lightning average": {slices.Concat(average, model1), "under model. are loaded; left out: "},
		"AveragedModel":     {append([]safetensors.Tensor{counter}, renamed(f, "^", "module.").Tensors...), ""},
	} {
		path := write(t, filepath.Join(t.TempDir(), "last.ckpt"), &safetensors.File{Tensors: x.tensors})
		m, err := trained.Open(t.Context(), path, weights.Options{Size: 64})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		notes := strings.Join(m.Notes, "\n")
		if !slices.Equal(m.State.Params, s.Params) || m.Config.Outputs != 2 || !strings.Contains(notes, x.note) || x.note == "" && strings.Contains(notes, "left out") {
			t.Errorf("%s: other weights, %d outputs, or notes %q", name, m.Config.Outputs, m.Notes)
		}
		started := n.NewState()
		_, notes1, err := trained.Start(t.Context(), path, n, started, weights.Options{})
		if err != nil || !slices.Equal(started.Params, s.Params) || !strings.Contains(strings.Join(notes1, "\n"), x.note) {
			t.Errorf("%s: to start from: other weights, or notes %q, %v", name, notes1, err)
		}
	}
}

// TestClassifierOfItsOwn: what is between its layers does not show, so only the features are used.
func TestClassifierOfItsOwn(t *testing.T) {
	for _, x := range []struct{ architecture, classifier, layer string }{
		{"resnet10", "fc", "fc"}, {"mobilenet_v2", "classifier", "classifier.1"},
	} {
		n, s, f := network(t, arch.Config{Architecture: x.architecture, Width: 0.125, Outputs: 5, Size: 64, Channels: 3})
		f = renamed(f, "^"+x.layer+`\.(weight|bias)`, x.classifier+".1.$1")
		f.Tensors = append(f.Tensors, safetensors.FromFloat32(x.classifier+".4.weight", []int{2, 5}, make([]float32, 10)),
			safetensors.FromFloat32(x.classifier+".4.bias", []int{2}, make([]float32, 2)))
		m, err := trained.Open(t.Context(), write(t, filepath.Join(t.TempDir(), "a.pth"), f), weights.Options{Size: 64})
		if err != nil {
			t.Errorf("%s: %v", x.architecture, err)
			continue
		}
		want := s.Params[:len(s.Params)-5*(n.Features()+1)]
		if m.Config.Outputs != 0 || !slices.Equal(m.State.Params, want) || !strings.Contains(strings.Join(m.Notes, "\n"), x.classifier+".1, "+x.classifier+".4") {
			t.Errorf("%s: %d outputs, %d parameters, want %d; notes %q", x.architecture, m.Config.Outputs, len(m.State.Params), len(want), m.Notes)
		}
	}
}

// TestWeightsInSeveralFiles: transformers cuts large models, and writes an index.
func TestWeightsInSeveralFiles(t *testing.T) {
	_, s, f := network(t, arch.Config{Architecture: "resnet10", Width: 0.125, Outputs: 2, Size: 64, Channels: 3})
	folder, files := t.TempDir(), map[string]string{}
	half := len(f.Tensors) / 2
	for name, tensors := range map[string][]safetensors.Tensor{"model-1.safetensors": f.Tensors[:half], "model-2.safetensors": f.Tensors[half:]} {
		write(t, filepath.Join(folder, name), &safetensors.File{Tensors: tensors})
		for _, x := range tensors {
			files[x.Name] = name
		}
	}
	index := func() {
		data, err := json.Marshal(map[string]any{"metadata": map[string]any{}, "weight_map": files})
		if err == nil {
			err = os.WriteFile(filepath.Join(folder, "model.safetensors.index.json"), data, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	index()
	m, err := trained.Open(t.Context(), folder, weights.Options{Size: 64})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(m.State.Params, s.Params) || m.Config.Outputs != 2 {
		t.Errorf("other weights, or %+v", m.Config)
	}
	for name, is := range map[string]error{"model-3.safetensors": storage.ErrNotFound, "../model-1.safetensors": weights.ErrFormat} {
		files["fc.bias"] = name
		index()
		if _, err := trained.Open(t.Context(), folder, weights.Options{}); !errors.Is(err, is) || !strings.Contains(err.Error(), name) {
			t.Errorf("a tensor in %s: got %v", name, err)
		}
	}
}
