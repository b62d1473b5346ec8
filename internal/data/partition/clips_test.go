//go:build media

package partition_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/partition"
	"pupil/internal/data/source"
	"pupil/internal/tools/testvideo"
)

// TestClipsStayWhole: no clip is on both sides, although its frames look unrelated and all clips begin with the same one.
func TestClipsStayWhole(t *testing.T) {
	root := t.TempDir()
	for i := range 8 {
		file := filepath.Join(root, fmt.Sprint(i%2), fmt.Sprint(i/2, ".mkv"))
		testvideo.Write(t, file, testvideo.Noise(i, 8)+",drawbox=t=fill:enable='eq(n,0)'", "-c:v", "ffv1")
	}
	for _, task := range []string{"classes", "number"} {
		s, err := intake.OpenSource(t.Context(), root, source.Options{Task: task})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		check := func(train, held []dataset.Image) {
			t.Helper()
			frames := map[string]int{}
			for _, m := range held {
				frames[m.Origin[:strings.LastIndex(m.Origin, "@")]]++
			}
			if len(held) == 0 || len(held) != 8*len(frames) || len(train) < len(held) {
				t.Errorf("%s: %d frames stay, and these are held out: %v", task, len(train), frames)
			}
		}
		check(partition.ByName(s, 0.25))
		survey, err := s.Survey(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		train, held := s.HoldOut(survey, 0.25)
		check(train.Images, held.Images)
	}
}
