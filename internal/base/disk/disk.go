// Package disk updates files so that they survive a crash.
//
// Write, Create and Together replace files atomically. The other functions are those of package os, for changes of several steps. Tests can fail each of
// them: see Inject, and internal/tools/testdisk.
package disk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"pupil/internal/base/system"
)

// faults are the functions of Inject, by their folders.
var faults sync.Map

// Inject lets a test decide on each operation within a folder, until end is called. One for which fault returns an error fails with it.
func Inject(folder string, fault func(op, path string) error) (end func()) {
	faults.Store(folder, fault)
	return func() { faults.Delete(folder) }
}

// injected is the error that a test has for an operation.
func injected(op, path string) error {
	for folder, fault := range faults.Range {
		if path == folder || strings.HasPrefix(path, folder.(string)+string(filepath.Separator)) {
			if err := fault.(func(op, path string) error)(op, path); err != nil {
				return &fs.PathError{Op: op, Path: path, Err: err}
			}
		}
	}
	return nil
}

func do(op, path string, f func() error) error {
	if err := injected(op, path); err != nil {
		return err
	}
	return f()
}

// Rename gives a file or folder another name, and replaces a file that has it.
func Rename(from, to string) error {
	return do("rename", from, func() error { return system.Rename(from, to) })
}

// Link is os.Link, which replaces nothing.
func Link(from, to string) error { return do("link", to, func() error { return os.Link(from, to) }) }

// Remove is os.Remove.
func Remove(path string) error { return do("remove", path, func() error { return os.Remove(path) }) }

// RemoveAll is os.RemoveAll. A failure can leave any part of a folder, see Discard.
func RemoveAll(path string) error {
	return do("remove all", path, func() error { return os.RemoveAll(path) })
}

// Discard removes a folder, if there is one, so that no part of it stays under its name. What a failure leaves goes at the next call.
func Discard(path string) error {
	gone := path + ".gone"
	if err := RemoveAll(gone); err != nil {
		return err
	}
	if err := Rename(path, gone); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return RemoveAll(gone)
}

// Mkdir is os.Mkdir.
func Mkdir(path string, mode fs.FileMode) error {
	return do("mkdir", path, func() error { return os.Mkdir(path, mode) })
}

// MkdirAll is os.MkdirAll.
func MkdirAll(path string, mode fs.FileMode) error {
	return do("mkdir", path, func() error { return os.MkdirAll(path, mode) })
}

// SyncFolder flushes a folder's entries to the disk.
func SyncFolder(path string) error {
	return do("sync folder", path, func() error { return system.SyncFolder(path) })
}

// File is an os.File that is open for writing.
type File struct{ *os.File }

// OpenFile is os.OpenFile.
func OpenFile(path string, flag int, mode fs.FileMode) (f File, err error) {
	if err = injected("open", path); err == nil {
		f.File, err = os.OpenFile(path, flag, mode)
	}
	return f, err
}

// Write leaves half of the bytes where a test fails it.
func (f File) Write(p []byte) (int, error) {
	if err := injected("write", f.Name()); err != nil {
		n, e := f.File.Write(p[:len(p)/2])
		return n, errors.Join(err, e)
	}
	return f.File.Write(p)
}

// ReadFrom leads io.Copy through Write.
func (f File) ReadFrom(r io.Reader) (int64, error) { return io.Copy(struct{ io.Writer }{f}, r) }

// Truncate changes the file's size.
func (f File) Truncate(size int64) error {
	return do("truncate", f.Name(), func() error { return f.File.Truncate(size) })
}

// Sync flushes the file to the disk.
func (f File) Sync() error { return do("sync", f.Name(), f.File.Sync) }

// Close closes the file, also where a test fails it.
func (f File) Close() error { return errors.Join(injected("close", f.Name()), f.File.Close()) }
