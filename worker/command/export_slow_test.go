//go:build slow

package command

import (
	"path/filepath"
	"testing"

	"pupil/worker/export/exporter"
)

// Shorter numbers make a smaller file, and the command says what they cost.
func TestExportShorter(t *testing.T) {
	model, folder := copied(t), t.TempDir()
	run := func(args ...string) exporter.Summary {
		return exportOf(t, append([]string{model, "--for", "tflite", "--out", filepath.Join(folder, "model.tflite")}, args...)...)
	}
	whole := run()
	for precision, least := range map[string]float64{"float16": 0.99, "int8": 0.9} {
		s := run("--precision", precision, "--images", corners(t))
		if s.Reduced == nil || s.Reduced.Images == 0 || s.Reduced.Same < least || s.Bytes*10 > whole.Bytes*6 {
			t.Errorf("%s: %d bytes of %d, %+v", precision, s.Bytes, whole.Bytes, s.Reduced)
		}
		if s = run("--precision", precision, "--images", corners(t), "--head", "none"); s.Reduced == nil || !(s.Reduced.Cosine > 0.99) {
			t.Errorf("%s: features: %+v", precision, s.Reduced)
		}
	}
	if s := run("--precision", "float16"); s.Reduced != nil || s.Bytes*10 > whole.Bytes*6 {
		t.Errorf("without images: %+v", s)
	}
}
