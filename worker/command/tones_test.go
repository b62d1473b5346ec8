package command

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// A student with levels sees a deep image as it sees the same one in 8 bits, and its exports say so.
func TestLevelsGoWithTheStudent(t *testing.T) {
	model := copied(t)
	config := filepath.Join(model, "config.json")
	testfile.Write(t, config, bytes.Replace(read(t, config), []byte("{"), []byte(`{"background": "white", "levels": [1000, 1510],`), 1))
	features := func(image string) string {
		line, _, err := perform(extractCommand(), []byte(image), model, "-")
		if err != nil {
			t.Fatal(err)
		}
		return line
	}
	if features("P2 2 2 65535 900 1100 1300 2000 ") != features("P2 2 2 255 0 50 150 255 ") {
		t.Error("the levels are not applied")
	}
	file := filepath.Join(t.TempDir(), "s.onnx")
	text, _, err := perform(exportCommand(), nil, model, "--out", file)
	if err != nil || !strings.Contains(text, "on a white background") || !strings.Contains(text, "1510 becomes 255") || !bytes.Contains(read(t, file), []byte("[1000,1510]")) {
		t.Errorf("%s, %v", text, err)
	}
}
