package command

import (
	"bytes"
	"image"
	"image/jpeg"
	"image/png"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/task/boxes"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
)

func TestPredictMasks(t *testing.T) {
	model, out := testdense.Folder(t, "masks"), t.TempDir()
	photos := album(t, map[string][]byte{"a.v1.png": testdense.Picture(t, 90, 70), "b/a.v1.png": testdense.Picture(t, 40, 100)})
	lines, _, err := perform(predictCommand(), nil, model, photos, "--json", "--masks", out, "--draw", out)
	succeeds(t, err)
	for i, line := range strings.Split(strings.TrimSpace(lines), "\n") {
		var got struct {
			Mask, Drawing string
			Areas         map[string]float64
		}
		testfile.JSON(t, []byte(line), &got)
		decoded, err := png.Decode(bytes.NewReader(read(t, got.Mask)))
		succeeds(t, err)
		mask := decoded.(*image.Paletted)
		share := float64(bytes.Count(mask.Pix, []byte{1})) / float64(len(mask.Pix))
		if got.Mask != filepath.Join(out, []string{"a.v1.png", "b/a.v1.png"}[i]) || mask.Rect.Max != []image.Point{{90, 70}, {40, 100}}[i] || got.Areas["lesion"] != share {
			t.Errorf("%s: %v, with a share of %v", line, mask.Rect, share)
		}
		_, err = jpeg.Decode(bytes.NewReader(read(t, got.Drawing)))
		succeeds(t, err)
	}
	if names := string(read(t, filepath.Join(out, "classes.txt"))); names != "leaf\nlesion\n" {
		t.Errorf("classes: %q", names)
	}

	succeeds(t, fails(predictCommand(), model, photos, "--masks", out, "--size", "96"))
	testfile.Write(t, filepath.Join(out, "a.v1.png"), square(t, 1)) // a correction
	failsWith(t, fails(predictCommand(), model, photos, "--masks", out), "already has another a.v1.png")
	failsWith(t, fails(predictCommand(), model, photos, "--masks", photos), "already has another a.v1.png")
}

func TestPredictBoxes(t *testing.T) {
	model, picture := testdense.Folder(t, "boxes"), testdense.Picture(t, 90, 70)
	photos, labelled := album(t, map[string][]byte{"a.png": picture}), album(t, map[string][]byte{"images/a.png": picture})
	file, labels := filepath.Join(t.TempDir(), "found.json"), filepath.Join(labelled, "labels")
	line, _, err := perform(predictCommand(), nil, model, photos, "--json", "--yolo", labels, "--coco", file)
	succeeds(t, err)
	var got boxes.Prediction
	var written struct{ Annotations []any }
	testfile.JSON(t, []byte(line), &got)
	testfile.JSON(t, read(t, file), &written)
	if n := len(got.Boxes); n == 0 || got.Counts["leaf"]+got.Counts["lesion"] != n || len(written.Annotations) != n {
		t.Errorf("%s, and %d annotations", line, len(written.Annotations))
	}
	table, notes, err := perform(predictCommand(), nil, model, labelled, "--csv", "-", "--assume", "checked")
	if err != nil || !strings.HasPrefix(table, "name,count_leaf,count_lesion\n") || !strings.Contains(notes, "AP50: 100.0%") {
		t.Errorf("with its own boxes as labels: %s%s%v", table, notes, err)
	}

	succeeds(t, fails(predictCommand(), model, photos, "--coco", file, "--threshold", "0.9"))
	succeeds(t, fails(predictCommand(), model, photos, "--yolo", labels, "--size", "128"))
	for _, name := range []string{file, filepath.Join(labels, "a.txt")} {
		testfile.Write(t, name, append(read(t, name), "0 0.5 0.5 0.1 0.1\n"...))
	}
	failsWith(t, fails(predictCommand(), model, photos, "--yolo", labels), "already has another a.txt")
	failsWith(t, fails(predictCommand(), model, photos, "--coco", file), "may hold your own work")
	failsWith(t, fails(predictCommand(), model, photos, "--coco", filepath.Join(photos, "a.png")), "may hold your own work")
}

// TestLabelsReadBack gives predict its own files as the labels of images whose names recur.
func TestLabelsReadBack(t *testing.T) {
	photos := album(t, map[string][]byte{
		"north/1.png": testdense.Picture(t, 90, 70), "south/1.png": testdense.Picture(t, 40, 100), "south/1.jpg": testdense.Picture(t, 80, 80),
		"classes.png": testdense.Picture(t, 64, 48),
	})
	for _, tt := range []struct{ task, flag, name string }{
		{"boxes", "--yolo", "out"}, {"boxes", "--coco", "out.json"}, {"masks", "--masks", "out"}, {"masks", "--coco", "out.json"},
	} {
		model, out := testdense.Folder(t, tt.task), filepath.Join(t.TempDir(), tt.name)
		succeeds(t, fails(predictCommand(), model, photos, tt.flag, out))
		predictSays(t, "4 images with predicted labels", model, photos, "--labels", out)
		_, notes, err := perform(predictCommand(), nil, model, photos, "--labels", out, "--assume", "checked")
		if err != nil || !strings.Contains(notes, ": 100.0%") || !strings.Contains(notes, "on 4 images") {
			t.Errorf("%s %s: %s%v", tt.task, tt.flag, notes, err)
		}
	}
}

func TestAnswersReadBack(t *testing.T) {
	photos := album(t, map[string][]byte{"a/1.png": testdense.Picture(t, 90, 70), "b/1.png": testdense.Picture(t, 40, 100)})
	for _, args := range [][]string{{teacher, "--csv=-"}, {teacher, "--json"}, {testdense.Folder(t, "boxes"), "--json"}} {
		answers, _, err := perform(predictCommand(), nil, append(args, photos, "--labels", "none")...)
		succeeds(t, err)
		file := filepath.Join(t.TempDir(), map[string]string{"--csv=-": "a.csv", "--json": "a.jsonl"}[args[1]])
		testfile.Write(t, file, []byte(answers))
		predictSays(t, "2 images with predicted labels", args[0], photos, "--labels", file)
		if _, notes, err := perform(predictCommand(), nil, args[0], photos, "--labels", file, "--assume", "checked"); err != nil || !strings.Contains(notes, "100.0") {
			t.Errorf("%s: %s%v", answers, notes, err)
		}
	}
}

func TestDenseStudentsRefuse(t *testing.T) {
	model, photos, out := testdense.Folder(t, "masks"), album(t, map[string][]byte{"a/1.png": square(t, 1), "b/2.png": square(t, 9)}), t.TempDir()
	for want, err := range map[string]error{
		"--yolo needs a student for boxes":  fails(predictCommand(), model, photos, "--yolo", out),
		"--masks needs a student for masks": fails(predictCommand(), teacher, photos, "--masks", out),
		"--threshold does not apply":        fails(predictCommand(), model, photos, "--threshold", "0.5"),
		"--classes does not apply":          fails(predictCommand(), model, photos, "--classes", "a,b"),
		"this model's task is masks":        fails(predictCommand(), model, photos, "--explain", out),
		"it must be 32 to":                  fails(predictCommand(), model, photos, "--size", "8"),
		"not classes; use pupil predict":    fails(classifyCommand(), model, photos),
		"this student finds masks":          fails(extractCommand(), model, photos, "--out", filepath.Join(out, "f.npy")),
		"no features or classes":            fails(fitHeadCommand(), model, photos),
	} {
		failsWith(t, err, want)
	}
}
