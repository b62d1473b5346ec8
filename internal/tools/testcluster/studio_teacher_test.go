//go:build browser

package testcluster_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/stock"
)

// TestStudioWithTeacher plays a user who has only unlabelled images, with the real DINOv2 and SigLIP. They are some of the example's clothes, or with
// PICTURES=FOLDER those of a folder with a subfolder for each class. With SHOTS it also trains a student, for its screenshots.
func TestStudioWithTeacher(t *testing.T) {
	t.Parallel()
	heap, project := t.TempDir(), filepath.Join(t.TempDir(), "my pictures")
	truth := makeUnlabelled(t, heap)
	download(t, stock.DINOv2, stock.SigLIP)
	_, url := startStudioIn(t, withHub, project)
	page := startBrowser(t)

	var played map[string]any // TestJourneyInTheStudio has the limits for these figures.
	page.step(map[string]any{"step": "play", "url": url, "pictures": heap, "truth": truth}, &played)
	t.Log(played)
	page.step(map[string]any{"step": "edit"}, new(any))

	planted := plant(t, filepath.Join(project, "pictures"), truth)
	var found struct{ Before, After []string }
	page.step(map[string]any{"step": "wrong", "planted": planted}, &found)
	t.Logf("%d labels are doubted", len(found.Before))
	if missed := slices.DeleteFunc(slices.Clone(planted), func(name string) bool { return slices.Contains(found.Before, name) }); len(missed) > 1 {
		t.Errorf("of the wrong labels %q are not shown", missed)
	}
	if len(found.Before) < 2 || slices.Contains(found.After, found.Before[0]) || slices.Contains(found.After, found.Before[1]) {
		t.Errorf("the first of %q was kept and the second moved, and a new tab shows %q", found.Before, found.After)
	}
	if os.Getenv("SHOTS") != "" {
		page.step(map[string]any{"step": "tour", "picture": filepath.Join(heap, slices.Min(slices.Collect(maps.Keys(truth))))}, new(any))
	}

	var worded struct{ Accuracy, Found float64 }
	_, url = startStudioIn(t, withHub, filepath.Join(t.TempDir(), "by words"))
	page.step(map[string]any{"step": "words", "url": url, "pictures": heap, "truth": truth, "about": os.Getenv("ABOUT")}, &worded)
	if t.Logf("%+v", worded); worded.Accuracy < 0.75 || worded.Found < 0.75 {
		t.Errorf("words sort %.1f%% correctly, and %.0f%% of a search's first images fit", 100*worded.Accuracy, 100*worded.Found)
	}
	page.close()
}

// plant labels all images outside of the studio, five of them wrongly, and returns the names of these.
func plant(t *testing.T, images string, truth map[string]string) (planted []string) {
	t.Helper()
	classes := slices.Compact(slices.Sorted(maps.Values(truth)))
	files, _ := filepath.Glob(filepath.Join(images, "*", "*"))
	for i, file := range files {
		name := filepath.Base(file)
		class := truth[name]
		if i%(len(files)/5) == 0 && len(planted) < 5 {
			class, planted = classes[(slices.Index(classes, class)+1)%len(classes)], append(planted, name)
		}
		if err := os.MkdirAll(filepath.Join(images, class), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(file, filepath.Join(images, class, name)); err != nil {
			t.Fatal(err)
		}
	}
	return planted
}

// BenchmarkStudio opens 50,000 images in the browser, and scrolls through them.
func BenchmarkStudio(b *testing.B) {
	heap, project := b.TempDir(), b.TempDir()
	names := slices.Sorted(maps.Keys(makeUnlabelled(b, heap)))
	for i := range 50_000 {
		name := names[i%len(names)]
		testfile.Write(b, filepath.Join(project, "pictures", fmt.Sprint("class ", i%10), fmt.Sprint(i, name)), testfile.Read(b, filepath.Join(heap, name)))
	}
	testcluster.Build(b)
	page := startBrowser(b)
	var seen struct{ Opened, Frame, WorstFrame, Tiles float64 }
	for b.Loop() {
		began := b.Elapsed()
		studio, url := startStudio(b, project, "--teacher", "none")
		b.ReportMetric(float64((b.Elapsed() - began).Milliseconds()), "ms/start")
		page.step(map[string]any{"step": "scroll", "url": url}, &seen)
		_ = studio.Process.Kill() // Wait reports the error
		_ = studio.Wait()
	}
	for unit, v := range map[string]float64{"ms/open": seen.Opened, "ms/frame": seen.Frame, "ms/frame-p99": seen.WorstFrame, "tiles": seen.Tiles} {
		b.ReportMetric(v, unit)
	}
}
