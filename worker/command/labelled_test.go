package command

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestFitHeadSaysWhatItUnderstood: a head is fitted to the labels of a file, and only to those of train.
func TestFitHeadSaysWhatItUnderstood(t *testing.T) {
	photos := album(t, map[string][]byte{
		"train/1.png": square(t, 1), "train/2.png": square(t, 2), "train/3.png": square(t, 12), "train/4.png": square(t, 13), "test/5.png": square(t, 3),
		"labels.json": []byte(`{"near": ["1.png", "2.png", "5.png"], "far": ["3.png", "4.png"]}`),
	})
	out := filepath.Join(t.TempDir(), "head.safetensors")
	_, said, err := perform(fitHeadCommand(), nil, teacher, photos, "--out", out, "--holdout", "0")
	if err != nil || !strings.HasPrefix(said, "layout: classes in ") || !strings.Contains(said, "train: 4 images in 2 classes: far (2), near (2)") {
		t.Errorf("%q, %v", said, err)
	}
	if _, said, err := perform(fitHeadCommand(), nil, teacher, test, "--out", out, "--iterations", "1", "--c", "1", "--replace"); err != nil ||
		!strings.HasPrefix(said, "1000 images in 10 classes: ") {
		t.Errorf("a packed dataset: %q, %v", said, err)
	}
}

func TestEnrollPortraits(t *testing.T) {
	root := album(t, map[string][]byte{
		"people/anna_1.png": square(t, 1), "people/anna_2.png": square(t, 2), "people/bert_1.png": square(t, 12), "people/bert_2.png": square(t, 13),
		"carl/IMG_1.png": square(t, 5), "carl/carl at sea.png": square(t, 6),
	})
	people, file := filepath.Join(root, "people"), filepath.Join(t.TempDir(), "people.gallery")
	if err := fails(enrollCommand(), teacher, people, "--gallery", file); err == nil || !strings.Contains(err.Error(), `"anna" and "bert"; use --labels names`) {
		t.Errorf("portraits of several people: %v", err)
	}
	if _, said, err := perform(enrollCommand(), nil, teacher, people, "--gallery", file, "--labels", "names"); err != nil || !strings.Contains(said, "anna (2), bert (2)") {
		t.Errorf("by their names: %q, %v", said, err)
	}
	if _, said, err := perform(enrollCommand(), nil, teacher, filepath.Join(root, "carl"), "--gallery", file); err != nil || !strings.Contains(said, "carl (2)") {
		t.Errorf("one person: %q, %v", said, err)
	}
}

func TestAccuracySaysWhatItLeavesOut(t *testing.T) {
	photos := album(t, map[string][]byte{"Bag/1.png": square(t, 1), "Hat/2.png": square(t, 2), "Hat/3.png": square(t, 3), "4.png": square(t, 4)})
	const want = "left out of the accuracy: 2 images labelled Hat, which the classifier does not know\nleft out of the accuracy: 1 image without a label\n"
	if text, said, err := perform(classifyCommand(), nil, teacher, photos); err != nil || !strings.Contains(said, want) || strings.Count(text, "\n") != 4 {
		t.Errorf("classify: %q, %q, %v", text, said, err)
	}
	if _, said, err := perform(exportCommand(), nil, teacher, "--images", photos, "--out", filepath.Join(t.TempDir(), "a.onnx")); err != nil || !strings.Contains(said, want) {
		t.Errorf("export: %q, %v", said, err)
	}
}

// TestClassifyTakesEveryImage: also those that a layout has no use for, and those of a folder whose layout is refused.
func TestClassifyTakesEveryImage(t *testing.T) {
	for _, names := range [][]string{
		{"extra/0.png", "test/Bag/1.png", "train/Bag/2.png", "train/Coat/3.png"},
		{"home/attic/0.png", "home/cellar/1.png", "work/2.png"},
	} {
		files := map[string][]byte{}
		for i, name := range names {
			files[name] = square(t, i)
		}
		root := album(t, files)
		text, said, err := perform(classifyCommand(), nil, teacher, root)
		lines := strings.Split(strings.TrimSpace(text), "\n")
		if err != nil || len(lines) != len(names) || !strings.Contains(said, "note: ") {
			t.Fatalf("%q, %q, %v", text, said, err)
		}
		for i, name := range names {
			if !strings.HasPrefix(lines[i], filepath.Join(root, name)+"\t") {
				t.Errorf("line %d is %q, want %s", i, lines[i], name)
			}
		}
	}
}

func TestEnrollFoldersOneByOne(t *testing.T) {
	root := album(t, map[string][]byte{"anna/1.png": square(t, 1), "bert/2.png": square(t, 9), "unlabelled/3.png": square(t, 5)})
	text, said, err := perform(enrollCommand(), nil, teacher, root+"/anna", root+"/bert", root+"/unlabelled", "--gallery", root+"/gallery")
	if err != nil || !strings.Contains(text, "2 of 2 identities") || !strings.Contains(said, "left out: 1 image without a label") {
		t.Errorf("%q, %q, %v", text, said, err)
	}
}
