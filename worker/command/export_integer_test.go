package command

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

func TestExportInteger(t *testing.T) {
	folder, images := t.TempDir(), album(t, map[string][]byte{"a.jpg": testfile.Photograph(t)})
	got, file := exportOf(t, teacher, "--for", "micro", "--images", images, "--out", folder), filepath.Join(folder, "model.tflite")
	if got.Precision != "integer" || got.Bytes != len(read(t, file)) || got.Arena == 0 || got.ESP32S3Arena <= got.Arena || !slices.Contains(got.Operators, "Softmax") || got.Reduced.Same != 1 {
		t.Errorf("%+v, %+v", got, got.Reduced)
	}
	for _, c := range []struct{ args, out, want string }{
		{"--for micro", folder, "needs images"},
		{"--for micro", file, "writes a folder"},
		{"--for micro --precision float32", folder, "[integer]"},
		{"--for micro --novelty output", folder, "floating point"},
		{"--for micro --shape any", folder, "one shape"},
		{"--for micro --name my-cats", folder, "lower-case letters"},
		{"--for tflite --name cats", file, "only for --for micro"},
		{"--for android --precision integer", file, "MediaPipe"},
		{"--for browser --precision integer", folder, "must be one of"},
	} {
		if _, _, err := perform(exportCommand(), nil, append(strings.Fields(c.args), teacher, "--out", c.out)...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", c.args, err)
		}
	}
}
