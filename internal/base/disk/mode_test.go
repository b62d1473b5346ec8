//go:build unix

package disk_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/base/disk"
	"pupil/storage"
	"pupil/storage/dir"
)

func TestRewrittenFileKeepsItsPermissions(t *testing.T) {
	folder := t.TempDir()
	file := filepath.Join(folder, "answers.csv")
	bucket, err := dir.New(folder)
	if err != nil {
		t.Fatal(err)
	}
	ordinary := func() error { return disk.Write(file, 0o644, disk.Bytes(nil)) }
	for i, c := range []struct {
		write     func() error
		was, want fs.FileMode
	}{
		{ordinary, 0o600, 0o600},
		{ordinary, 0o666, 0o666},
		{func() error { return storage.WriteAll(t.Context(), bucket, "answers.csv", nil) }, 0o640, 0o640},
		{func() error { return disk.Write(file, 0o600, disk.Bytes(nil)) }, 0o644, 0o600},
	} {
		if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Chmod(file, c.was), c.write()); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(file); err != nil || info.Mode() != c.want {
			t.Errorf("case %d: got %v, %v; want %v", i, info, err, c.want)
		}
	}
}
