//go:build e2e

package testcluster_test

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"pupil/internal/data/annotation"
	"pupil/internal/data/target"
	"pupil/internal/models/stock"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// played is what the browser's user has done to annotate a folder.
type played struct {
	Actions, Boxes int
	Images         []string
	Source         string  // of the last guesses
	Slowest        float64 // seconds from accepting an image to guesses that follow from it
}

// readBoxes returns the classes of a YOLO folder, and the boxes of each image by its name.
func readBoxes(t *testing.T, folder string) ([]string, map[string][]target.Box) {
	t.Helper()
	classes, err := annotation.ReadNames(testfile.Read(t, filepath.Join(folder, "classes.txt")))
	if err != nil {
		t.Fatal(err)
	}
	truth := map[string][]target.Box{}
	images, _ := filepath.Glob(filepath.Join(folder, "images", "*"))
	for _, image := range images {
		name := filepath.Base(image)
		data := testfile.Read(t, filepath.Join(folder, "labels", strings.TrimSuffix(name, filepath.Ext(name))+".txt"))
		if truth[name], err = annotation.ReadYOLO(data, name, classes); err != nil {
			t.Fatal(err)
		}
	}
	return classes, truth
}

// ap50 is that of a student on a YOLO folder, by the worker.
func ap50(t *testing.T, student, folder string) float64 {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), testcluster.Build(t).Worker, "predict", student, folder).CombinedOutput()
	found := regexp.MustCompile(`AP50: ([\d.]+)%`).FindSubmatch(out)
	if err != nil || found == nil {
		t.Fatalf("%v\n%s", err, out)
	}
	percent, _ := strconv.ParseFloat(string(found[1]), 64) // it has only digits
	return percent / 100
}

// TestStudioBoxes plays a user who annotates images from their true labels, with the real OWL-ViT and DINOv2, and trains a student.
//
// The images are drawn shapes. With BOXES=FOLDER they are those of its YOLO folders train and test, and the student is a usual one, trained for MINUTES.
// The user then stops at ACTIONS clicks and keys, or at EDITS boxes that were drawn, corrected or deleted. AP50 is the goal. The shapes
// reach 87.5. Their user waits for all guesses, and so annotates the same images in every run.
func TestStudioBoxes(t *testing.T) {
	t.Parallel()
	set, project := os.Getenv("BOXES"), filepath.Join(t.TempDir(), "my boxes")
	number := func(name string, usual float64) float64 {
		given, _ := strconv.ParseFloat(os.Getenv(name), 64)
		return cmp.Or(given, usual)
	}
	train, test, edits := filepath.Join(set, "train"), filepath.Join(set, "test"), number("EDITS", 1000)
	choices := map[string]any{"minutes": number("MINUTES", 15)}
	if set == "" {
		folder := t.TempDir()
		writeShapes(t, folder, "boxes", 33, 0)
		train, test, edits = filepath.Join(folder, "few"), filepath.Join(folder, "few"), 12
		choices = map[string]any{"minutes": 0.1, "overrides": map[string]string{
			"steps": "120", "checkpoint.every": "20", "batch": "8", "student.size": "64", "student.resize": "64",
		}}
	}
	testfile.Write(t, filepath.Join(project, "studio.json"), testfile.Marshal(t, choices))
	if err := os.Mkdir(filepath.Join(project, "pictures"), 0o755); err != nil {
		t.Fatal(err)
	}
	classes, truth := readBoxes(t, train)
	download(t, stock.OWLViT, stock.DINOv2)
	_, url := startStudioIn(t, withHub, project)
	page := startBrowser(t)

	var user played
	page.step(map[string]any{
		"step": "annotate", "url": url, "pictures": filepath.Join(train, "images"), "classes": classes, "truth": truth, "actions": number("ACTIONS", 1000), "edits": edits,
		"patient": set == "",
	}, &user)
	if t.Logf("%+v", user); len(user.Images) < 2 {
		t.Errorf("the budget was enough for %d images", len(user.Images))
	}
	if set == "" {
		page.step(map[string]any{"step": "annotateTest", "truth": truth}, new(any))
	}
	var result struct{ Figure, Saved string }
	picture, _ := filepath.Glob(filepath.Join(test, "images", "*"))
	page.step(map[string]any{"step": "trainBoxes", "pictures": picture[:6]}, &result)
	reached := ap50(t, filepath.Join(project, "training-1", "run", "student"), test)
	if t.Logf("AP50 %.1f; the page says %s", 100*reached, result.Figure); reached < number("AP50", 85)/100 {
		t.Errorf("the student reaches an AP50 of %.1f", 100*reached)
	}
	var alone struct{ Says string }
	page.step(map[string]any{"step": "alone", "file": filepath.Join(unzipped(t, result.Saved), "student", "index.html"), "picture": picture[0]}, &alone)
	if !strings.ContainsAny(alone.Says, "123456789") {
		t.Errorf("the saved page counts %q", alone.Says)
	}
	if set == "" {
		page.step(map[string]any{"step": "updateBoxes", "truth": truth}, new(any))
		expect(t, string(testfile.Read(t, filepath.Join(project, "training-2", "training.json"))), `"relabelled": 1`)
	}
	page.close()
}

// TestStudioEditor brings a YOLO folder, and edits it with each kind of pointer, in two tabs and from outside. The commands then read the project's files.
func TestStudioEditor(t *testing.T) {
	t.Parallel()
	boxes, masks, project := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "project")
	writeShapes(t, boxes, "boxes", 8, 0)
	writeShapes(t, masks, "masks", 4, 0)
	for _, name := range []string{"6.txt", "7.txt"} {
		if err := os.Remove(filepath.Join(boxes, "few", "labels", name)); err != nil {
			t.Fatal(err)
		}
	}
	_, url := startStudio(t, project, "--teacher", "none", "--detector", "none")
	page := startBrowser(t)
	page.step(map[string]any{
		"step": "editor", "url": url, "boxes": filepath.Join(boxes, "few"), "masks": filepath.Join(masks, "few"), "folder": filepath.Join(project, "pictures", "images"),
	}, new(any))
	page.close()
	made := runIn(t, project, testcluster.Build(t).Coordinator, "init pictures "+filepath.Join(t.TempDir(), "job")+" --minutes 0.1 --start-from none --teacher none")
	expect(t, string(made), `8 images for training, 7 of them with boxes of 2 classes`)
}
