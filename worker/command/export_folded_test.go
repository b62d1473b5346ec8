package command

import (
	"path/filepath"
	"testing"

	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testonnx"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// A plain ONNX export takes the original file's place even if a head lies next to the student, as it does after a run on labelled images.
func TestExportKeepsTheInterface(t *testing.T) {
	b, folder := testonnx.New(1, 13, 0, 3, testonnx.Size, testonnx.Size), t.TempDir()
	m, err := trained.Open(t.Context(), album(t, map[string][]byte{
		"model.onnx": b.File(testonnx.MobileFace(b)...), "config.json": []byte(`{"normalize": {"mean": [0, 0, 0], "std": [1, 1, 1]}}`),
	}), weights.Options{})
	if err == nil {
		m, err = m.Folded()
	}
	if err == nil {
		err = nn.SaveFolder(t.Context(), testbucket.Folder(t, folder), m.Network, m.State, m.Config, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	images := album(t, map[string][]byte{"up/1.png": square(t, 2), "up/2.png": square(t, 4), "down/3.png": square(t, 15), "down/4.png": square(t, 12)})
	if _, _, err := perform(fitHeadCommand(), nil, folder, images); err != nil {
		t.Fatal(err)
	}
	for flag, same := range map[string]bool{"--for=": true, "--for=onnxruntime": false, "--head=" + filepath.Join(folder, "head.safetensors"): false} {
		s := exportOf(t, folder, flag, "--out", filepath.Join(t.TempDir(), "s.onnx"))
		if s.SameInterface != same || (len(s.Classes) == 0) != same {
			t.Errorf("%s: the same interface: %v; classes: %q", flag, s.SameInterface, s.Classes)
		}
	}
}
