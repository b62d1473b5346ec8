package command

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/task/classes"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// classified is a line of --json.
type classified struct {
	Name, Label, Drawing string
	classes.Prediction
	Explanation *explained
}

type explained struct {
	File string
	*model.Explanation
}

// copied is a folder with the example's teacher, to write next to it.
func copied(t testing.TB) string {
	t.Helper()
	return testfile.Copy(t, t.TempDir(), teacher)
}

// corners are images of two classes: a square at the top left, or at the bottom right.
func corners(t testing.TB) string { return squaresAt(t, 0, 1, 2, 3, 4, 5, 6, 7) }

// squaresAt is corners for the squares at some distances from each corner.
func squaresAt(t testing.TB, distances ...int) string {
	t.Helper()
	files := map[string][]byte{}
	for _, i := range distances {
		files[fmt.Sprintf("near/%d.png", i)] = square(t, i)
		files[fmt.Sprintf("far/%d.png", i)] = square(t, 17-i)
	}
	return album(t, files)
}

func TestFitHeadAndClassify(t *testing.T) {
	model, images := copied(t), corners(t)
	text, _, err := perform(fitHeadCommand(), nil, model, images, "--holdout", "0.25", "--json")
	if err != nil {
		t.Fatal(err)
	}
	var s fitted
	if err := json.Unmarshal([]byte(text), &s); err != nil || s.Images != 16 || s.HeldOut != 4 || s.Accuracy == nil || len(s.Classes) != 2 {
		t.Errorf("summary %s, %v", text, err)
	}
	lines, messages, err := perform(classifyCommand(), nil, model, images, "--json")
	if err != nil || strings.Count(lines, "\n") != 16 {
		t.Fatalf("%s, %v", lines, err)
	}
	right := 0
	for line := range strings.Lines(lines) {
		var c classified
		if err := json.Unmarshal([]byte(line), &c); err != nil || len(c.Classes) != 2 {
			t.Fatal(line, err)
		}
		if c.Classes[0].Class == c.Label {
			right++
		}
	}
	if right < 14 || !strings.Contains(messages, "no score, because the model has learned 16 images") {
		t.Errorf("%d right; messages %q", right, messages)
	}

	// The head beats the network's own classes, which are still there; a file of another name serves as well.
	own, _, err := perform(classifyCommand(), square(t, 3), model, "-", "--head", "own", "--top", "2")
	if err != nil || strings.Count(own, "\t") != 2 || strings.Contains(own, "near") {
		t.Errorf("own classes: %q, %v", own, err)
	}
	elsewhere := filepath.Join(t.TempDir(), "other.safetensors")
	if text, _, err := perform(fitHeadCommand(), nil, model, images, "--out", elsewhere, "--balance", "--holdout", "0"); err != nil || !strings.Contains(text, elsewhere+": 2 classes") {
		t.Errorf("%q, %v", text, err)
	}
	if text, _, err := perform(classifyCommand(), square(t, 3), model, "-", "--head", elsewhere); err != nil || !strings.HasPrefix(text, "-\tnear ") {
		t.Errorf("%q, %v", text, err)
	}

	// A first guess below the threshold is perhaps none of the classes.
	for threshold, want := range map[string]bool{"0": false, "1": true} {
		text, _, err := perform(classifyCommand(), square(t, 3), model, "-", "--threshold", threshold)
		if err != nil || strings.HasSuffix(text, "%\tnone of these?\n") != want {
			t.Errorf("--threshold %s: %q, %v", threshold, text, err)
		}
		text, _, err = perform(classifyCommand(), square(t, 3), model, "-", "--threshold", threshold, "--json")
		if err != nil || strings.Contains(text, `"none":true`) != want {
			t.Errorf("--threshold %s: %q, %v", threshold, text, err)
		}
	}

	// It is of no use with another student.
	config := filepath.Join(model, "config.json")
	data := testfile.Read(t, config)
	testfile.Write(t, config, append(data, '\n'))
	if _, _, err := perform(classifyCommand(), nil, model, images); err == nil || !strings.Contains(err.Error(), "belongs to a different model") {
		t.Errorf("got %v", err)
	}
}

func TestClassifyRefuses(t *testing.T) {
	images, flat := corners(t), album(t, map[string][]byte{"1.png": square(t, 1)})
	one := album(t, map[string][]byte{"a/1.png": square(t, 1)})
	for want, run := range map[string]func() error{
		"put each class in its own folder": func() error { return fails(fitHeadCommand(), teacher, flat) },
		"the images have 1 class,":         func() error { return fails(fitHeadCommand(), teacher, one) },
		"1.png has no class":               func() error { return fails(fitHeadCommand(), teacher, images, filepath.Join(flat, "1.png")) },
		"--holdout is 1":                   func() error { return fails(fitHeadCommand(), teacher, images, "--holdout", "1") },
		"C is 0":                           func() error { return fails(fitHeadCommand(), teacher, images, "--c", "0") },
		"contains other files":             func() error { return fails(fitHeadCommand(), teacher, images, "--out", flat) },
		"--threshold is 2":                 func() error { return fails(classifyCommand(), teacher, images, "--threshold", "2") },
		"--top is 0":                       func() error { return fails(classifyCommand(), teacher, images, "--top", "0") },
		"not found":                        func() error { return fails(classifyCommand(), teacher, images, "--head", "nothing.safetensors") },
		model.ErrHead.Error():              func() error { return fails(classifyCommand(), teacher, images, "--head", "command.go") },
	} {
		if err := run(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// A head for one class flags what is unlike it, also in an exported file.
func TestSingleClassHead(t *testing.T) {
	files := map[string][]byte{}
	for i := range 24 {
		files[fmt.Sprintf("good/%d.png", i)] = testscene.View{X: 0.002 * float64(i), Side: 28}.PNG(t)
	}
	model := copied(t)
	if text, _, err := perform(fitHeadCommand(), nil, model, album(t, files)); err != nil || !strings.Contains(text, "small defects") {
		t.Fatalf("%s, %v", text, err)
	}
	for data, none := range map[string]bool{string(testscene.View{X: 0.021, Side: 28}.PNG(t)): false, string(square(t, 3)): true} {
		text, _, err := perform(classifyCommand(), []byte(data), model, "-", "--json")
		if err != nil || strings.Contains(text, `"none":true`) != none || !strings.Contains(text, `"good"`) {
			t.Errorf("%s, %v", text, err)
		}
	}
	if _, _, err := perform(exportCommand(), nil, model, "--novelty", "class", "--out", filepath.Join(t.TempDir(), "good.onnx")); err != nil {
		t.Error(err)
	}
}
