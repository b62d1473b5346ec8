package glob_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/glob"
	"pupil/internal/tools/testfile"
)

// TestPatterns: a pattern finds the same files on a disk and in a bucket.
func TestPatterns(t *testing.T) {
	t.Chdir(t.TempDir())
	keys := strings.Fields("disk/f.jpg p/._a.jpg p/.git/h.jpg p/a.jpg p/far/f.jpg p/x/b.jpg p/x/c.png p/x/y/d.jpg p/x/y/x/e.jpg")
	for _, key := range keys {
		if !strings.Contains(key, "far") {
			testfile.Write(t, key, nil)
		}
	}
	for link, to := range map[string]string{"p/far": "../disk", "p/x/y/loop": "../.."} {
		if err := os.Symlink(to, link); err != nil {
			t.Fatal(err)
		}
	}
	for pattern, want := range map[string]string{
		"p/*.jpg":          "p/a.jpg",
		"p/.*.jpg":         "p/._a.jpg",
		"p/*/*.jpg":        "p/far/f.jpg p/x/b.jpg",
		"p/**/*.jpg":       "p/a.jpg p/far/f.jpg p/x/b.jpg p/x/y/d.jpg p/x/y/x/e.jpg",
		"p/**.png":         "p/x/c.png",
		"p/**/**/x/?.jpg":  "p/x/b.jpg p/x/y/x/e.jpg",
		"p/**":             "p/a.jpg p/far/f.jpg p/x/b.jpg p/x/c.png p/x/y/d.jpg p/x/y/x/e.jpg",
		"**/f.jpg":         "disk/f.jpg p/far/f.jpg",
		"p/{a,b}*":         "",
		"*/far/f.jpg":      "p/far/f.jpg",
		"p/*/*/d.jpg":      "p/x/y/d.jpg",
		"p/**/y/":          "p/x/y/d.jpg p/x/y/x/e.jpg",
		"p/*//./b.jpg":     "p/x/b.jpg",
		"p/*.jpg/":         "",
		"missing/**/*.jpg": "",
	} {
		found, err := glob.Expand(pattern)
		if got := filepath.ToSlash(strings.Join(found, " ")); got != want || err != nil {
			t.Errorf("%s finds %q on the disk, %v", pattern, got, err)
		}
		if got := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !glob.Match(pattern, key) }); strings.Join(got, " ") != want {
			t.Errorf("%s finds %q in a bucket", pattern, got)
		}
	}
	for _, pattern := range []string{"p/*/", "p/*/."} {
		found, err := glob.Expand(pattern)
		if got := filepath.ToSlash(strings.Join(found, " ")); got != "p/far p/x" || err != nil || glob.Match(pattern, "p/a.jpg") || !glob.Match(pattern, "p/x/y/d.jpg") {
			t.Errorf("%s finds %q on the disk, %v, or the wrong keys", pattern, got, err)
		}
	}
	if _, err := glob.Expand("p/**/[a"); err == nil {
		t.Error("a malformed pattern is accepted")
	}
}
