package command

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
)

// The example's teacher takes grey images. make test-runtimes runs such files in MediaPipe.
func TestExportForPhones(t *testing.T) {
	for _, c := range []struct{ flags, code, colours string }{
		{"--for android", "ImageClassifier.createFromFile", "RGB"},
		{"--for android --head none", "ImageEmbedder.createFromFile", "RGB"},
		{"--for ios --head none", "ImageEmbedderOptions()", "RGB"},
		{"--for tflite", "reshape(1, 28, 28, 1)", "grey"},
	} {
		file := filepath.Join(t.TempDir(), "model.tflite")
		s := exportOf(t, append([]string{teacher, "--out", file}, strings.Fields(c.flags)...)...)
		if !strings.Contains(s.Usage, c.code) || strings.Contains(s.Kotlin, "MediaPipe cannot") != (c.colours == "grey") {
			t.Errorf("%s: the usage is\n%s\nand the Kotlin\n%s", c.flags, s.Usage, s.Kotlin)
		}
		if !bytes.Contains(read(t, file), []byte(`"image.colours":"`+c.colours)) {
			t.Errorf("%s: the file does not take %s", c.flags, c.colours)
		}
	}
}
