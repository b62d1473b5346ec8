package sidecar_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
	"pupil/worker/predict/sidecar"
)

var scripts, _ = filepath.Abs("../../../.ci")

func tag(file string, keywords ...string) error {
	return new(sidecar.Index).Tag(file, keywords, func(string) bool { return true })
}

func TestWhichSidecarsGetKeywords(t *testing.T) {
	for others, want := range map[string]string{
		"x.CR2": "x.CR2.xmp x.jpg.xmp x.xmp", "x.XMP x.CR2": "x.XMP", "x.xmp x.jpg.xmp x_01.jpg.xmp": "x.jpg.xmp x.xmp x_01.jpg.xmp",
		"x.png x.xmp x.png.xmp": "x.jpg.xmp", "x_01.jpg x_01.jpg.xmp x.2.xmp": "x.jpg.xmp",
	} {
		root := t.TempDir()
		for name := range strings.FieldsSeq("x.jpg " + others) {
			testfile.Write(t, filepath.Join(root, name), nil)
		}
		err := tag(filepath.Join(root, "x.jpg"), "cat")
		var tagged []string
		for _, name := range testdisk.Files(root) {
			if len(testfile.Read(t, filepath.Join(root, name))) > 0 {
				tagged = append(tagged, name)
			}
		}
		if got := strings.Join(tagged, " "); err != nil || got != want {
			t.Errorf("next to %s: %s, %v; want %s", others, got, err, want)
		}
	}
}

func TestNameTypedInAnotherCase(t *testing.T) {
	t.Chdir(t.TempDir())
	testfile.Write(t, "IMG.JPG", nil)
	testfile.Write(t, "IMG.CR2", nil)
	var x sidecar.Index
	if err := x.Add("IMG.JPG"); err != nil {
		t.Fatal(err)
	}
	if err := os.Link("IMG.JPG", "img.jpg"); err != nil && !errors.Is(err, os.ErrExist) { // an unlisted name, where case matters
		t.Fatal(err)
	}
	if g, err := x.Group("img.jpg"); err != nil || g.Path() != "IMG.JPG" || !slices.Equal(g.Companions(), []string{".CR2"}) {
		t.Errorf("the group is %+v, error %v", g, err)
	}
}
