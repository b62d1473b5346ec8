package model_test

import (
	"errors"
	"path/filepath"
	"testing"

	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/weights"
)

// TestHeadOfTheEarlierPreparation: a head gets the preparation that it was fitted with, and two of different ones are not mixed.
func TestHeadOfTheEarlierPreparation(t *testing.T) {
	n, err := nn.New(arch.Config{Architecture: "resnet10", Width: 0.125, Size: 64, Channels: 3})
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	testfile.Write(t, filepath.Join(folder, "config.json"), []byte(`{"architecture": "resnet10", "pretrained_cfg": {"interpolation": "bicubic"}}`))
	data, err := n.Export(n.NewState()).Encode()
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(folder, "model.safetensors"), data)
	open := func(o weights.Options) *model.Model {
		m, err := inference.OpenWith(t.Context(), folder, o)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	for key, m := range map[string]*model.Model{"old": open(weights.Options{Earlier: true}), "new": open(weights.Options{})} {
		h := model.Head{Classes: []string{"a", "b"}, Width: 64, Weights: make([]float32, 128), Bias: make([]float32, 2), Student: m.Digest}
		if err := h.Save(t.Context(), m.Folder, key); err != nil {
			t.Fatal(err)
		}
	}
	for first, second := range map[string]string{"old": "new", "new": "old"} {
		m := open(weights.Options{})
		if _, err := model.LoadHead(t.Context(), m.Folder, first, m); err != nil || m.View().Config().Bicubic != (first == "new") {
			t.Errorf("the %s head: %v, with the view %+v", first, err, m.View().Config())
		}
		if _, err := model.LoadHead(t.Context(), m.Folder, second, m); !errors.Is(err, model.ErrHead) {
			t.Errorf("the %s head after the %s one: %v", second, first, err)
		}
	}
}
