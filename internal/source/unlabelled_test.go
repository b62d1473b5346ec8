package source_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/source"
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
