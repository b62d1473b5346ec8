package system

import (
	"errors"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testfile"
)

func TestFileURL(t *testing.T) {
	path := filepath.Join(t.TempDir(), "my photos", "50%")
	u, err := url.Parse(FileURL(path))
	if err != nil || u.Host != "" || u.Path[0] != '/' {
		t.Fatalf("FileURL(%s) = %s, %v", path, FileURL(path), err)
	}
	if got := FilePath(u.Path); got != path {
		t.Errorf("the path of %s is %s, want %s", u, got, path)
	}
}

// TestOpenFilesAreReplaced: who reads a file keeps it, and nobody else minds.
func TestOpenFilesAreReplaced(t *testing.T) {
	name := filepath.Join(t.TempDir(), "name")
	next := name + ".new"
	write := func(path, text string) {
		t.Helper()
		testfile.Write(t, path, []byte(text))
	}
	write(name, "old")
	reader, err := Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	write(next, "new")
	if err := Rename(next, name); err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(reader); err != nil || string(text) != "old" {
		t.Errorf("the reader of the replaced file has %q, %v", text, err)
	}
	if text, err := os.ReadFile(name); err != nil || string(text) != "new" {
		t.Errorf("the file has %q, %v", text, err)
	}
	if err := os.Remove(name); err != nil {
		t.Error(err)
	}
	if _, err := Open(name); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Open of a removed file: %v", err)
	}
}
