//go:build browser

package testcluster_test

import (
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestStudioChoice trains a student that stays far behind its teacher. The page then offers all three models, and the chosen one answers.
func TestStudioChoice(t *testing.T) {
	t.Parallel()
	images, project := filepath.Join(clothes(t, 30), "few"), t.TempDir()
	testfile.Copy(t, filepath.Join(project, "pictures"), filepath.Join(images, "train"))
	testfile.Copy(t, filepath.Join(project, "pictures", "unlabelled"), filepath.Join(images, "test", "0")) // or random weights would get no teacher
	testfile.Write(t, filepath.Join(project, "studio.json"),
		[]byte(`{"minutes": 0.5, "overrides": {"steps": "30", "student.architecture": "plain8", "student.width": "0.25"}}`))
	tried, _ := filepath.Glob(filepath.Join(images, "test", "1", "*"))
	_, url := startStudio(t, project, "--teacher", filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher"), "--reader", "none")

	page := startBrowser(t)
	var says []string
	page.step(map[string]any{"step": "choose", "url": url, "picture": tried[0]}, &says)
	page.close()
	if !slices.Equal(says, []string{"1", "1"}) {
		t.Errorf("the teacher and the cascade say %q of an image of class 1", says)
	}
}
