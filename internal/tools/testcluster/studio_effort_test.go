//go:build browser

package testcluster_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pupil/internal/base/subset"
	"pupil/internal/data/annotation"
	"pupil/internal/data/target"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// BenchmarkEffort compares the student that a simulated user gets in the studio with one from all annotations. The user knows the true boxes, types the
// names of the classes, and reviews pages of the grid. These variables describe the trial:
//
//	BOXES     a folder with the YOLO folders train and test; it is required
//	IMAGES    how many of the training images are used (all)
//	ACTIONS   the user's clicks, keys and typed words (150)
//	EDITS     if set, the user works on one image at a time, and draws, corrects or deletes up to so many boxes
//	MINUTES   the training time of each student (15)
//	SET       keys of both jobs, as in "steps=300 student.resize=256"
//	PATIENCE  the milliseconds that the user waits for the teacher (300000)
func BenchmarkEffort(b *testing.B) {
	set, folder, truth := os.Getenv("BOXES"), b.TempDir(), map[string][]target.Box{}
	if !filepath.IsAbs(set) {
		b.Fatal("set BOXES to the absolute path of a folder with the YOLO folders train and test")
	}
	classes, all := readBoxes(b, filepath.Join(set, "train"))
	testfile.Write(b, filepath.Join(folder, "classes.txt"), []byte(strings.Join(classes, "\n")))
	for _, name := range subset.Spread(slices.Sorted(maps.Keys(all)), numberFrom("IMAGES", len(all))) {
		truth[name] = all[name]
		testfile.Write(b, filepath.Join(folder, "images", name), testfile.Read(b, filepath.Join(set, "train", "images", name)))
		testfile.Write(b, filepath.Join(folder, "labels", strings.TrimSuffix(name, filepath.Ext(name))+".txt"), []byte(annotation.FormatYOLO(all[name], classes)))
	}
	minutes, overrides, reference := numberFrom("MINUTES", 15), map[string]string{}, filepath.Join(b.TempDir(), "reference")
	args := []string{"train", folder, reference, "--minutes", fmt.Sprint(minutes)}
	for override := range strings.FieldsSeq(os.Getenv("SET")) {
		key, value, _ := strings.Cut(override, "=")
		overrides[key], args = value, append(args, "--set", override)
	}
	// The reference comes first, because an open studio keeps guessing, and would take some of its minutes.
	train := exec.CommandContext(b.Context(), testcluster.Build(b).Coordinator, args...)
	train.Env = withHub
	if out, err := train.CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}

	project, page := boxesStudio(b, map[string]any{"minutes": minutes, "overrides": overrides}, filepath.Join(folder, "images"), classes, truth)
	step, edits, user := "review", numberFrom("EDITS", 0), played{}
	if edits > 0 {
		step = "annotate"
	}
	page.step(map[string]any{"step": step, "truth": truth, "actions": numberFrom("ACTIONS", 150), "edits": edits}, &user)
	page.step(map[string]any{"step": "trainOnly"}, new(any))
	page.close()
	reached := ap50(b, filepath.Join(project, "training-1", "run", "student"), filepath.Join(set, "test"))
	b.ReportMetric(float64(user.Actions), "actions")
	b.ReportMetric(float64(len(user.Images)), "accepted")
	b.ReportMetric(100*reached, "AP50")
	b.ReportMetric(100*ap50(b, filepath.Join(reference, "student"), filepath.Join(set, "test")), "AP50-all-annotations")
}

// numberFrom returns the value of an environment variable, or else the usual one.
func numberFrom(variable string, usual int) int {
	given, _ := strconv.Atoi(os.Getenv(variable))
	return cmp.Or(given, usual)
}
