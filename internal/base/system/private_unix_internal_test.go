//go:build unix

package system

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestClosedTo(t *testing.T) {
	for _, c := range []struct {
		path       string
		mode, want fs.FileMode
	}{
		{".", 0o700, 0},
		{"clinic", 0o700, 0o077},
		{"clinic", 0o711, 0},
		{"clinic/photos", 0o750, 0o007},
		{"clinic/photos/rash", 0o700, 0o077},
		{"clinic/photos/rash/1.jpg", 0o600, 0o077},
		{"clinic/photos/rash/1.jpg", 0o640, 0o007},
		{"clinic/photos/rash/token", 0o600, 0},
	} {
		t.Chdir(t.TempDir())
		const folder = "clinic/photos/rash"
		errs := []error{os.MkdirAll(folder, 0o755), os.WriteFile(folder+"/1.jpg", nil, 0o644), os.WriteFile(folder+"/token", nil, 0o644)}
		for path := folder + "/1.jpg"; path != "."; path = filepath.Dir(path) { // whatever the umask and the group are
			errs = append(errs, os.Chmod(path, 0o755), os.Chown(path, -1, os.Getegid()))
		}
		for _, err := range append(errs, os.Chmod(c.path, c.mode)) {
			if err != nil {
				t.Fatal(err)
			}
		}
		isJPEG := func(name string) bool { return strings.HasSuffix(name, ".jpg") }
		if got := closedTo([]string{"clinic/photos", "new", "", os.DevNull}, []string{"runs/new"}, isJPEG); got != c.want {
			t.Errorf("%s with %o: got %o, want %o", c.path, c.mode, got, c.want)
		}
	}
}

func TestPrivateHomeCountsOnceAnOutputLeavesIt(t *testing.T) {
	root := t.TempDir()
	home := filepath.Join(root, "home")
	if err := errors.Join(os.MkdirAll(home+"/project/photos", 0o755), os.Chmod(home+"/project", 0o755), os.Chmod(home+"/project/photos", 0o755), os.Chmod(home, 0o700),
		os.Symlink(root, home+"/project/scratch")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(home + "/project")
	for output, want := range map[string]fs.FileMode{"job": 0, "../job": 0, "../../job": 0o077, root + "/job": 0o077, "scratch/job": 0o077} {
		if got := closedTo([]string{"photos"}, []string{output}, func(string) bool { return true }); got != want {
			t.Errorf("%s: got %o, want %o", output, got, want)
		}
	}
}
