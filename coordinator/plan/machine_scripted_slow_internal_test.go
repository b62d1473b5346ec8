//go:build slow && !race

package plan

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/task"
	"pupil/internal/tools/testfile"
)

// TestScriptedSpeedsRepeatAPlan runs real teachers. Only the speeds decide what they have time for, and for how long the student trains.
func TestScriptedSpeedsRepeatAPlan(t *testing.T) {
	root := writeInputs(t)
	publishStock(t)
	plan := func(slowdown float64) (*Result, string) {
		c := train(2, Config{Pictures: filepath.Join(root, "few"), Unlabelled: filepath.Join(root, "large"), Folder: filepath.Join(t.TempDir(), "job")})
		c.Speeds = &Speeds{Cores: 2, Image: 0.005, Loading: 1, Transformer: 2e-7 * slowdown, Convolution: 1e-10 * slowdown, Weight: 2e-8}
		c.Notice, c.Progress = func(string) {}, func(string, string) task.Progress { return noProgress{} }
		made := must(Make(t.Context(), c))
		return made, strings.ReplaceAll(fmt.Sprintf("%s%d", testfile.Read(t, made.Job), made.Look.Seen), c.Folder, "")
	}
	made, first := plan(1)
	if _, again := plan(1); again != first || made.Deadline != nil {
		t.Errorf("the run has the deadline %v, and the plans are\n%s\nand\n%s", made.Deadline, first, again)
	}
	if slow, _ := plan(4); made.Omitted >= slow.Omitted {
		t.Errorf("the teacher has no time for %d images, and on a slower machine for %d", made.Omitted, slow.Omitted)
	}
}
