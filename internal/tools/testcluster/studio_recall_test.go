//go:build browser

package testcluster_test

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestStudioRecall moves the slider of a student for two small classes. The page and predict then follow, and so does the next student.
func TestStudioRecall(t *testing.T) {
	t.Parallel()
	images := filepath.Join(clothes(t, 90), "few")
	for _, tested := range []bool{false, true} {
		project, more := t.TempDir(), filepath.Join(t.TempDir(), "coat")
		coats, _ := filepath.Glob(filepath.Join(images, "train", "4", "*"))
		shirts, _ := filepath.Glob(filepath.Join(images, "train", "6", "*"))
		for folder, files := range map[string][]string{
			filepath.Join(project, "pictures", "coat"): coats[:60], filepath.Join(project, "pictures", "shirt"): shirts[:40], more: coats[60:80],
		} {
			for _, file := range files {
				testfile.Write(t, filepath.Join(folder, filepath.Base(file)), testfile.Read(t, file))
			}
		}
		testfile.Write(t, filepath.Join(project, "studio.json"),
			[]byte(`{"minutes": 0.5, "overrides": {"steps": "60", "student.architecture": "plain8", "student.width": "0.25"}}`))
		_, url := startStudio(t, project, "--teacher", "none", "--reader", "none")

		page, tried := startBrowser(t), slices.Concat(coats[80:], shirts[80:])
		var seen struct {
			Cost          string
			Before, After int // tried images that are taken for shirts
		}
		page.step(map[string]any{"step": "recall", "url": url, "tested": tested, "name": "shirt", "tried": tried}, &seen)
		predict := func(training string) string {
			student := filepath.Join(project, training, "run", "student")
			out, err := exec.CommandContext(t.Context(), testcluster.Build(t).Worker, append([]string{"predict", student}, tried...)...).CombinedOutput()
			if err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			return string(out)
		}
		const promise = "to catch 95% of shirt, expect "
		cost := strings.TrimSuffix(strings.ToLower(seen.Cost), ".")
		if out := predict("training-1"); !strings.HasPrefix(cost, promise) || !strings.Contains(out, cost) || seen.After <= seen.Before {
			t.Errorf("the page has %+v, and predict says %s", seen, out)
		}
		page.step(map[string]any{"step": "keepRecall", "pictures": more, "name": "shirt"}, new(any))
		page.close()
		if out := predict("training-2"); !strings.Contains(out, promise) {
			t.Errorf("after an update, predict says %s", out)
		}
	}
}
