//go:build unix

package album_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"pupil/internal/album"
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
