// Package testsite lets a model of a test notice images from another site, without a run.
package testsite

import (
	"testing"

	"pupil/internal/data/argument"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/drift"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/storage/safetensors"
)

// Settle makes the images of a folder or an archive the home of the model in a folder.
func Settle(t testing.TB, modelFolder, home string) {
	t.Helper()
	m, err := inference.Open(t.Context(), modelFolder)
	if err != nil {
		t.Fatal(err)
	}
	f := Features(t, m, home)
	file := &safetensors.File{Metadata: map[string]string{"student": m.Digest}, Tensors: drift.Fit(vector.Flat(f.Values, f.Width)).Tensors()}
	if err := safetensors.Put(t.Context(), m.Folder, drift.File, file); err != nil {
		t.Fatal(err)
	}
}

// Features are those of the images of a folder or an archive.
func Features(t testing.TB, m *model.Model, images string) model.Features {
	t.Helper()
	set, err := argument.Open(t.Context(), []string{images}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer set.Close()
	f, err := m.Collect(t.Context(), set, model.StreamConfig{})
	if err != nil {
		t.Fatal(err)
	}
	return f
}
