//go:build unix

package disk_test

import (
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"pupil/internal/base/disk"
)

// TestPipe: a pipe, as standard output may be, is written to and not replaced.
func TestPipe(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := os.OpenFile(pipe, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if err := disk.Write(pipe, 0o644, fresh); err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); err != nil || string(got) != "new" {
		t.Errorf("the pipe has %q, error %v", got, err)
	}
}
