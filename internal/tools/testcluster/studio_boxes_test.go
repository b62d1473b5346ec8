//go:build browser

package testcluster_test

import (
	"errors"
	"fmt"
	"image"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pupil/internal/data/annotation"
	"pupil/internal/data/target"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/stock"
)

// played is what the browser's user has done to annotate a folder.
type played struct {
	Actions, Boxes int
	Images         []string
	Source         string  // of the last guesses
	Slowest        float64 // seconds from accepting an image to guesses that follow from it
}

// readBoxes returns the classes of a YOLO folder, and the boxes of each image by its name.
func readBoxes(t testing.TB, folder string) ([]string, map[string][]target.Box) {
	t.Helper()
	list := filepath.Join(folder, "classes.txt")
	if _, err := os.Stat(list); err != nil { // the splits may share one
		list = filepath.Join(folder, "..", "classes.txt")
	}
	classes, err := annotation.ReadNames(testfile.Read(t, list))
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
func ap50(t testing.TB, student, folder string) float64 {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), testcluster.Build(t).Worker, "predict", student, folder).CombinedOutput()
	found := regexp.MustCompile(`AP50: ([\d.]+)%`).FindSubmatch(out)
	if err != nil || found == nil {
		t.Fatalf("%v\n%s", err, out)
	}
	percent, _ := strconv.ParseFloat(string(found[1]), 64) // it has only digits
	return percent / 100
}

// boxesStudio opens a new project with some choices and the real OWL-ViT, SigLIP and DINOv2, and brings a folder of images.
func boxesStudio(t testing.TB, choices map[string]any, images string, classes []string, truth map[string][]target.Box) (project string, page *studioBrowser) {
	t.Helper()
	project = filepath.Join(t.TempDir(), "my boxes")
	makeProject(t, project, choices)
	download(t, stock.OWLViT, stock.SigLIP, stock.DINOv2)
	_, url := startStudioIn(t, withHub, project)
	page = startBrowser(t)
	page.step(map[string]any{"step": "begin", "url": url, "pictures": images, "classes": classes, "truth": truth}, new(any))
	return project, page
}

// TestStudioBoxes plays a new user who brings drawn shapes in a folder for each of two classes, annotates some from their true labels, and trains a student.
// The student is scored on images that the studio has never had.
func TestStudioBoxes(t *testing.T) {
	t.Parallel()
	folder, truth := t.TempDir(), map[string][]target.Box{}
	const brought, unseen = 33, 20
	writeShapes(t, folder, "boxes", brought+unseen, 0)
	test, sorted := filepath.Join(folder, "few"), filepath.Join(folder, "shapes")
	classes, labels := readBoxes(t, test)
	for i := range brought { // these leave the test folder
		name := fmt.Sprint(i, ".png")
		boxes, file := labels[name], filepath.Join(test, "images", name)
		testfile.Write(t, filepath.Join(sorted, boxes[0].Class, name), testfile.Read(t, file))
		if err := errors.Join(os.Remove(file), os.Remove(filepath.Join(test, "labels", fmt.Sprint(i, ".txt")))); err != nil {
			t.Fatal(err)
		}
		truth[boxes[0].Class+"-"+name] = boxes
	}
	project, page := boxesStudio(t, map[string]any{"minutes": 0.1, "overrides": map[string]string{
		"steps": "120", "checkpoint.every": "20", "batch": "8", "student.size": "64", "student.resize": "64",
	}}, sorted, classes, truth)
	page.step(map[string]any{"step": "unseen"}, new(any))
	var user played
	page.step(map[string]any{"step": "annotate", "truth": truth, "actions": 1000, "edits": 12, "patient": true}, &user)
	if t.Logf("%+v", user); len(user.Images) < 2 {
		t.Errorf("the budget was enough for %d images", len(user.Images))
	}
	page.step(map[string]any{"step": "annotateTest", "truth": truth}, new(any))
	page.step(map[string]any{"step": "grid"}, new(any))

	var result struct{ Figure, Saved string }
	picture, _ := filepath.Glob(filepath.Join(test, "images", "*"))
	page.step(map[string]any{"step": "trainBoxes", "pictures": picture[:6]}, &result)
	reached := ap50(t, filepath.Join(project, "training-1", "run", "student"), test)
	if t.Logf("AP50 %.1f; the page says %s", 100*reached, result.Figure); reached < 0.85 {
		t.Errorf("the student reaches an AP50 of %.1f", 100*reached)
	}
	var alone struct{ Says string }
	page.step(map[string]any{"step": "alone", "file": filepath.Join(unzipped(t, result.Saved), "student", "index.html"), "picture": picture[0]}, &alone)
	if !strings.ContainsAny(alone.Says, "123456789") {
		t.Errorf("the saved page counts %q", alone.Says)
	}
	page.step(map[string]any{"step": "updateBoxes", "truth": truth}, new(any))
	expect(t, string(testfile.Read(t, filepath.Join(project, "training-2", "training.json"))), `"relabelled": 1`)
	page.step(map[string]any{"step": "advice"}, new(any))
	page.close()
}

// TestStudioEditor brings a YOLO folder, and edits it with each kind of pointer, in two tabs and from outside. A training fails, and the commands
// then read the project's files.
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
	makeProject(t, project, map[string]any{"minutes": 0.1, "overrides": map[string]string{"student.init": filepath.Join(project, "lost-weights")}})
	_, url := startStudio(t, project, "--teacher", "none", "--detector", "none", "--start-from", "none")
	page := startBrowser(t)
	page.step(map[string]any{
		"step": "editor", "url": url, "boxes": filepath.Join(boxes, "few"), "masks": filepath.Join(masks, "few"), "folder": filepath.Join(project, "pictures", "images"),
	}, new(any))
	large, widths := filepath.Join(t.TempDir(), "large.png"), []int{}
	testfile.Write(t, large, testfile.PNG(t, image.NewGray(image.Rect(0, 0, 4000, 200))))
	if page.step(map[string]any{"step": "zoom", "picture": large}, &widths); !slices.Equal(widths, []int{1600, 4000}) {
		t.Errorf("the editor shows %v pixels across", widths)
	}
	checkWording(t, page, project)
	var reason string
	if page.step(map[string]any{"step": "failure"}, &reason); !strings.Contains(reason, "lost-weights") || strings.Contains(reason, project) {
		t.Errorf("a training without its weights fails with %q", reason)
	}
	page.close()
	made := runIn(t, project, testcluster.Build(t).Coordinator, "init pictures "+filepath.Join(t.TempDir(), "job")+" --minutes 0.1 --start-from none --teacher none")
	expect(t, string(made), `8 images for training, 7 of them with boxes of 2 classes`)
}

// checkWording checks that the page shows the commands' messages without their flags and paths.
func checkWording(t *testing.T, page *studioBrowser, project string) {
	t.Helper()
	for _, c := range [][2]string{
		{
			"the teacher does not see cat in 30 images; annotate it in 5 to 10 images, or try other words (--classes 'NAME=WORDS|OTHER WORDS'), or leave it out; " +
				"with more --minutes it would see more images; " + project + "/training-1/job-caught.png shows what it caught",
			"the teacher does not see cat in 30 images; annotate it in 5 to 10 images, or try other words, or leave it out; with a longer training time it would see more images",
		},
		{"no image has boxes; annotate a few, or name their file or folder with --labels", "no image has boxes; annotate a few"},
		{"--teacher: open " + project + "/cache/a.f16: permission denied; use --teacher none", "open a.f16: permission denied"},
		{"no teacher: dinov2 would need --minutes 12 or more", "no teacher: dinov2 would need a training time of 12 min or more"},
		{"cat/a--b.jpg is left out", "cat/a--b.jpg is left out"},
	} {
		var got string
		if page.step(map[string]any{"step": "reword", "message": c[0]}, &got); got != c[1] {
			t.Errorf("the page says %q, want %q", got, c[1])
		}
	}
}
