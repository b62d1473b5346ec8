//go:build media

package plan

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testvideo"
)

func TestClipsAreSeries(t *testing.T) {
	root := t.TempDir()
	for i, class := range []string{"fox", "fox", "fox", "owl", "owl"} {
		testvideo.Write(t, filepath.Join(root, class, fmt.Sprint(i, ".avi")), testvideo.Noise(i, 6))
	}
	m := packed(t, Config{Pictures: root})
	w := m.d.requirements()
	if groups := m.d.survey.pixels.Groups(); len(groups) != 5 || w.Pictures.Held != 6 {
		t.Errorf("%d series, and %d frames held out; want five, and one clip", len(groups), w.Pictures.Held)
	}
	if said := strings.Join(m.warnings, "\n"); !strings.Contains(said, "3 clips of owl, so") {
		t.Errorf("the warnings are: %s", said)
	}
}
