//go:build unix

package album_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/tools/testfile"
)

// A pipe with an image's name is not opened, and a dangling link is reported.
func TestSpecialFiles(t *testing.T) {
	c := folder(t)
	in := func(name string) string { return filepath.Join(c.Pictures, "a", name) }
	if err := errors.Join(syscall.Mkfifo(in("pipe.jpg"), 0o644), os.Symlink("pipe.jpg", in("to pipe.jpg")), os.Symlink("gone", in("link.jpg"))); err != nil {
		t.Fatal(err)
	}
	a, _ := run(t, c)
	if got := shown(t, a, album.ShowOdd); !slices.Equal(got, []string{"a/link.jpg", "b/cut.png"}) {
		t.Errorf("odd are %q", got)
	}
}

// TestLinkedFolders: images behind a link count, as they do for train, and a loop is entered once.
func TestLinkedFolders(t *testing.T) {
	t.Chdir(t.TempDir())
	testfile.Write(t, "pictures/cat/1.jpg", nil)
	testfile.Write(t, "disk/old/2.jpg", nil)
	for link, to := range map[string]string{"pictures/cat/archive": "../../disk", "disk/loop": "../pictures/cat", "pictures/dog": "../disk/old"} {
		if err := os.Symlink(to, link); err != nil {
			t.Fatal(err)
		}
	}
	l, err := album.List("pictures")
	var names []string
	for i := 0; err == nil && i < len(l.Files); i++ {
		names = append(names, l.Files[i].Class+" "+l.Files[i].Name)
	}
	if got := strings.Join(names, ", "); got != "cat 1.jpg, cat archive/old/2.jpg, dog 2.jpg" {
		t.Errorf("%s; %v", got, err)
	}
}
