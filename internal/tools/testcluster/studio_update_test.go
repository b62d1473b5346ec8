//go:build browser

package testcluster_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testscene"
)

// TestStudioSecondDay labels a test set and trains. The studio is then restarted under the open tab, and gets a new class and an update. The browser
// checks each state of the page.
func TestStudioSecondDay(t *testing.T) {
	t.Parallel()
	project, more, truth := t.TempDir(), filepath.Join(t.TempDir(), "scene"), map[string]string{}
	var tried []string
	for n := range 75 {
		name, class := fmt.Sprint(n, ".png"), []string{"across", "down"}[n%2]
		path := filepath.Join(project, "pictures", class, name)
		if truth[name] = class; n >= 72 {
			path = filepath.Join(t.TempDir(), name)
			tried = append(tried, path)
		} else if n >= 48 {
			path = filepath.Join(project, "pictures", "unlabelled", name)
		}
		stripes(t, path, class == "down", uint64(n))
	}
	for n := range 24 {
		name := fmt.Sprint("scene", n, ".png")
		truth[name] = "scene"
		testfile.Write(t, filepath.Join(more, name), testscene.View{Scene: n, Side: 32}.PNG(t))
	}
	testfile.Write(t, filepath.Join(project, "studio.json"), []byte(`{"minutes": 0.1, "overrides": {"student.width": "0.25", "epochs": "15"}}`))
	models := []string{"--teacher", testmodel.Folder(t, "dinov2"), "--reader", "none"}

	page := startBrowser(t)
	studio, url := startStudio(t, project, models...)
	page.step(map[string]any{"step": "slips", "url": url}, new(any))
	page.step(map[string]any{"step": "testSet", "truth": truth}, new(any))
	if err := studio.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = studio.Wait() // it reports the signal
	page.step(map[string]any{"step": "away"}, new(any))
	startStudio(t, project, models...)
	var figures []string // the newest student's first
	page.step(map[string]any{"step": "update", "pictures": more}, &figures)
	page.step(map[string]any{"step": "correct", "pictures": tried}, new(any))
	page.close()

	var second struct {
		Made struct {
			Update struct {
				Added []string `json:"added_classes"`
			}
		}
	}
	testfile.JSON(t, testfile.Read(t, filepath.Join(project, "training-2", "training.json")), &second)
	if !slices.Equal(second.Made.Update.Added, []string{"scene"}) {
		t.Errorf("the second training is not an update with one more class: %+v", second)
	}
	var test map[string]bool
	testfile.JSON(t, testfile.Read(t, filepath.Join(project, "test.json")), &test)
	manifests, _ := filepath.Glob(filepath.Join(project, "training-*", "job", "*", "manifest.json"))
	for _, manifest := range manifests {
		if slices.ContainsFunc(sums(t, filepath.Dir(manifest)), func(sum string) bool { return test[sum] }) {
			t.Errorf("%s has a test image", manifest)
		}
	}
	if len(manifests) < 2 || len(test) <= 24 || slices.Contains(slices.Collect(maps.Values(test)), false) {
		t.Fatalf("the test set is %v, and the datasets are %q", test, manifests)
	}
	files, _ := filepath.Glob(filepath.Join(project, "pictures", "*", "*"))
	for i, name := range []string{"training-2", "training-1"} {
		for _, file := range files {
			if data := testfile.Read(t, file); test[dataset.Sum(data)] {
				testfile.Write(t, filepath.Join(project, name, "job", "ours", truth[filepath.Base(file)], filepath.Base(file)), data)
			}
		}
		if right, _ := recognised(t, filepath.Join(project, name), "ours"); figures[i] != percent(float64(right)/float64(len(test))) {
			t.Errorf("of %s the page says %s, and worker classify %d of %d", name, figures[i], right, len(test))
		}
	}
}
