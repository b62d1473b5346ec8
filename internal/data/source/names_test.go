package source_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

// TestImagesByContent: what a file is called does not decide whether it is an image, but for what is known to be something else.
func TestImagesByContent(t *testing.T) {
	t.Setenv("PATH", "") // no program reads HEIC
	root := t.TempDir()
	photo := testfile.Photograph(t)
	want := []string{"a/1.jfif", "a/2.JPE", "a/3", "a/4. at the sea", "b/5.jpg_large", "b/6.jpg.1", "b/7.PNG"}
	for _, name := range want {
		testfile.Write(t, filepath.Join(root, name), photo)
	}
	for name, data := range map[string]string{
		"a/IMG_1.HEIC": "\x00\x00\x00\x18ftypheic\x00\x00\x00\x00mif1heic", "a/IMG_2.HEIC": "x", "b/notes.txt": "BMW", "b/README": "P5 is a format",
		"b/empty": "", "a/@eaDir/1.jfif/SYNOPHOTO_THUMB_M.jpg": string(photo), "a/Thumbs.db": string(photo), "__MACOSX/a/._1.jfif": "x",
	} {
		testfile.Write(t, filepath.Join(root, name), []byte(data))
	}
	s := open(t, root)
	if got := imageNames(s, s.Images); !slices.Equal(got, want) {
		t.Errorf("images %q, want %q", got, want)
	}
	if want := map[string]int{".heic": 2, ".txt": 1, "": 2}; !maps.Equal(s.Others, want) {
		t.Errorf("others %v, want %v", s.Others, want)
	}
	lines := source.Unread(s.Others)
	if len(lines) != 2 || !strings.Contains(lines[0], "2 without an extension, 2 .heic, 1 .txt") ||
		!strings.Contains(lines[1], "HEIC images cannot be read here; install libheif-examples") {
		t.Errorf("told %q", lines)
	}
}

// TestClassesByName: a class is the same class by its name, however its folder is written, and no image is lost on the way.
func TestClassesByName(t *testing.T) {
	root := t.TempDir()
	photo := testfile.Photograph(t)
	for _, name := range []string{
		"caf\u00e9/1.jpg", "cafe\u0301/1.jpg", "cafe\u0301/2.jpg", "caf\xe9/1.jpg", "caf\xe8/1.jpg", "Dog/1.jpg", "dog/1.jpg", "c++ x/1.jpg", "100%/1.jpg",
	} {
		testfile.Write(t, filepath.Join(root, name), photo)
	}
	s := open(t, root)
	if want := []string{"100%", "Dog", "c++ x", "caf\u00e9", "caf\ufffdE8", "caf\ufffdE9", "dog"}; !slices.Equal(s.Classes, want) {
		t.Errorf("classes %q, want %q", s.Classes, want)
	}
	if len(s.Notes) != 3 || !strings.Contains(s.Notes[0], "not UTF-8") || !strings.Contains(s.Notes[1], `"Dog" and "dog" look the same`) {
		t.Errorf("notes %q", s.Notes)
	}
	got := imageNames(s, s.Images)
	slices.Sort(got)
	want := []string{
		"100%/1.jpg", "Dog/1.jpg", "c++ x/1.jpg", "caf\u00e9/1-2.jpg", "caf\u00e9/1.jpg", "caf\u00e9/2.jpg", "caf\ufffdE8/1.jpg", "caf\ufffdE9/1.jpg", "dog/1.jpg",
	}
	if !slices.Equal(got, want) {
		t.Errorf("images %q, want %q", got, want)
	}
	if _, err := source.Open(t.Context(), root, source.Options{Classes: []string{"dog", "Dog", "cafe\u0301", "caf\xe8", "caf\xe9", "100%", "c++ x"}}); err != nil {
		t.Errorf("classes that are named in another form: %v", err)
	}
}
