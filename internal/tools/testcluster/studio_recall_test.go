//go:build browser

package testcluster_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestStudioRecall moves the slider of a student for two classes, which predict then follows.
func TestStudioRecall(t *testing.T) {
	t.Parallel()
	images, project := filepath.Join(clothes(t, 90), "few"), t.TempDir()
	testfile.Copy(t, filepath.Join(project, "pictures", "coat"), filepath.Join(images, "train", "4"))
	testfile.Copy(t, filepath.Join(project, "pictures", "shirt"), filepath.Join(images, "train", "6"))
	testfile.Write(t, filepath.Join(project, "studio.json"),
		[]byte(`{"minutes": 0.5, "overrides": {"steps": "60", "student.architecture": "plain8", "student.width": "0.25"}}`))
	_, url := startStudio(t, project, "--teacher", "none", "--reader", "none")

	page := startBrowser(t)
	var says []string
	page.step(map[string]any{"step": "recall", "url": url}, &says)
	page.close()

	student := filepath.Join(project, "training-1", "run", "student")
	out, err := exec.CommandContext(t.Context(), testcluster.Build(t).Worker, "predict", student, filepath.Join(images, "test", "4")).CombinedOutput()
	cost := strings.TrimSuffix(strings.ToLower(says[0]), ".")
	if err != nil || !strings.HasPrefix(cost, "to catch 80% of coat, expect ") || !strings.Contains(string(out), cost) {
		t.Errorf("the page says %q, and predict %s%v", says, out, err)
	}
}
