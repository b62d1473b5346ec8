package source_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

func TestFoldersThatAreNoClass(t *testing.T) {
	for _, c := range []struct{ folders, labels, classes string }{
		{"cat dog Unlabelled", source.Folders, "cat dog"},
		{"cat dog _unlabeled", "", "cat dog"},
		{"cat dog no_label", "", "cat dog"},
		{"cat dog no_label", source.Folders, "cat dog no_label"},
		{"good no_label", "", "good no_label"},
		{"good no_label torn_label", "", "good no_label torn_label"},
	} {
		root, folders := t.TempDir(), strings.Fields(c.folders)
		for _, folder := range folders {
			testfile.Write(t, filepath.Join(root, folder, "1.png"), grey(t, 2, 0))
		}
		s, err := source.Open(t.Context(), root, source.Options{Labels: c.labels})
		if err != nil || strings.Join(s.Classes, " ") != c.classes || len(s.Images) != len(folders) {
			t.Errorf("%+v: %+v, %v", c, s, err)
		}
	}
}

// TestOwnOutputIsNotData: what Pupil has left among the images becomes neither an image nor a label.
func TestOwnOutputIsNotData(t *testing.T) {
	root := t.TempDir()
	for name := range strings.FieldsSeq("1.png 2.png 3.png 4.png heat/1.heat.jpg run/mistakes.png run/predicted.png job/caught.png job/labels.png") {
		testfile.Write(t, filepath.Join(root, name), grey(t, 2, 0))
	}
	for name, text := range map[string]string{
		"run/run.json": "{}", "job/job.yaml": "", "out.txt": "1.png\tcat 100.0%\n2.png\tcat 100.0%\n3.png\tdog 99.9%\n4.png\tdog 99.9%\n",
	} {
		testfile.Write(t, filepath.Join(root, name), []byte(text))
	}
	if s := open(t, root); len(s.Images) != 4 || len(s.Classes) != 0 {
		t.Errorf("%q", imageNames(s, s.Images))
	}
}
