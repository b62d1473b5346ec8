//go:build unix

package system

import (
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
		if got := closedTo([]string{"clinic/photos", "new", "", os.DevNull}, func(name string) bool { return strings.HasSuffix(name, ".jpg") }); got != c.want {
			t.Errorf("%s with %o: got %o, want %o", c.path, c.mode, got, c.want)
		}
	}
}
