//go:build browser

package testcluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestStudio goes from a folder of images to a student on the page of coordinator studio, without a teacher. The page is closed during the
// upload, the program is killed during the training, and a class is renamed after it. The accuracy is that which the commands get.
func TestStudio(t *testing.T) {
	t.Parallel()
	const each = 30
	classes := []string{`across <i>"&amp;"`, "down"}
	images, project := filepath.Join(t.TempDir(), "stripes"), filepath.Join(t.TempDir(), "my project")
	for down, class := range classes {
		for n := range each {
			stripes(t, filepath.Join(images, class, fmt.Sprint(n, ".png")), down == 1, uint64(n))
		}
	}
	fresh := filepath.Join(t.TempDir(), "new.png")
	stripes(t, fresh, true, each)
	testfile.Write(t, filepath.Join(images, "down", "notes.txt"), []byte("mine"))
	whole := testfile.Read(t, fresh)
	testfile.Write(t, filepath.Join(images, "down", "cut.png"), whole[:len(whole)/2])
	// What somebody may choose on the page: here so that the training is not over before it is killed, however fast the machine is.
	if err := os.MkdirAll(filepath.Join(project, "pictures"), 0o755); err != nil {
		t.Fatal(err)
	}
	choices := `{"minutes": 0.1, "overrides": {"student.width": "0.25", "epochs": "100000", "checkpoint.every": "10", "lanes": "1"}}`
	testfile.Write(t, filepath.Join(project, "studio.json"), []byte(choices))

	page := startBrowser(t)
	step := page.step
	studio, url := startStudio(t, project)
	const before = 20
	step(map[string]any{"step": "broken", "url": url, "pictures": images, "after": before}, new(any))
	var brought struct {
		Sent         int
		Reports      int
		Classes, Out []string
	}
	step(map[string]any{"step": "bring", "url": url, "pictures": images}, &brought)
	if out := strings.Join(brought.Out, "\n"); brought.Sent > 2*each+1-before || !slices.Equal(brought.Classes, classes) || len(brought.Out) != 2 ||
		!strings.Contains(out, "notes.txt") || !strings.Contains(out, "cut.png") || brought.Reports != 1 {
		t.Errorf("the second time it brings %+v", brought)
	}
	var training struct {
		Stage   string
		Samples int
	}
	if step(map[string]any{"step": "train"}, &training); training.Samples < 4 {
		t.Errorf("while it trains: %+v", training)
	}
	if err := studio.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = studio.Wait()

	studio, url = startStudio(t, project)
	var stopped struct{ Share string }
	step(map[string]any{"step": "stop", "url": url}, &stopped)
	first := filepath.Join(project, "training-1")
	if right, of := recognised(t, first, "test"); stopped.Share != percent(float64(right)/float64(of)) {
		t.Errorf("stopped, the page says %s, and worker classify %d of %d", stopped.Share, right, of)
	}

	overrides := map[string]string{"epochs": "30", "checkpoint.every": "50", "lanes": "1", "student.width": ""}
	var result struct {
		Share, Says, Note         string
		Findings, Classes, Places []string
		Heat                      bool
	}
	step(map[string]any{"step": "further", "overrides": overrides, "picture": fresh, "from": "down", "to": "upright"}, &result)
	if result.Says != "upright" || !result.Heat || !slices.Contains(result.Classes, "upright") || !slices.Contains(result.Places, "Android") {
		t.Errorf("the student: %+v", result)
	}
	page.close()
	if err := studio.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := studio.Wait(); err != nil {
		t.Errorf("the studio: %v", err)
	}

	second := filepath.Join(project, "training-2")
	known := sums(t, filepath.Join(first, "job", "train"))
	for _, sum := range sums(t, filepath.Join(second, "job", "test")) {
		if slices.Contains(known, sum) {
			t.Fatal("an image is held out that the student was trained on before")
		}
	}
	// The commands make the same of the job.
	job, err := filepath.Rel(testcluster.Root(), filepath.Join(second, "job", "job.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"--storage", filepath.Join(t.TempDir(), "run")}
	for key, value := range overrides {
		if value != "" {
			args = append(args, "--set", key+"="+value)
		}
	}
	s, text, code := testcluster.Start(t, job, args...).Wait(t)
	if code != 0 || s.Accuracy == nil {
		t.Fatalf("exit code %d\n%s", code, text)
	}
	if want := percent(*s.Accuracy); result.Share != want {
		t.Errorf("the page says %s, and coordinator run %s", result.Share, want)
	}
}

// recognised counts the images of a part of a training's job to which worker classify says their class.
func recognised(t *testing.T, training, part string) (right, of int) {
	t.Helper()
	for line := range strings.Lines(worker(t, "classify", filepath.Join(training, "run", "student"), filepath.Join(training, "job", part), "--json")) {
		var answer struct {
			Label   string
			Classes []struct{ Class string }
		}
		testfile.JSON(t, []byte(line), &answer)
		if of++; answer.Label == answer.Classes[0].Class {
			right++
		}
	}
	return right, of
}

func percent(share float64) string { return fmt.Sprintf("%.0f%%", 100*share) }

// sums are those of the images of a packed dataset.
func sums(t *testing.T, folder string) []string {
	t.Helper()
	b := testbucket.Open(t, system.FileURL(folder))
	d, err := dataset.Open(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	out, err := d.Sums(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return out
}
