package dir

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/storage"
)

// abandoned is how long a temporary file must have been still before it counts as left behind by a dead process.
const abandoned = time.Hour

// attempts bounds how often a Put makes its folder again, when a Delete elsewhere keeps removing it as empty.
const attempts = 16

func temporary(name string) bool { return strings.HasPrefix(name, disk.TemporaryPrefix) }

// Put implements storage.Bucket. A body whose size is not the announced one leaves nothing behind.
func (b *Bucket) Put(ctx context.Context, key string, body io.Reader, size int64) error {
	path, err := b.path(ctx, key)
	if err != nil {
		return b.wrap("put", key, err)
	}
	file, err := write(ctx, path, body, size)
	if err != nil {
		return b.wrap("put", key, err)
	}
	if err := replace(file, path); err != nil {
		return b.wrap("put", key, errors.Join(err, disk.Remove(file)))
	}
	if err := disk.SyncFolder(filepath.Dir(path)); err != nil {
		return b.wrap("put", key, err)
	}
	return nil
}

// Create implements storage.Creator.
func (b *Bucket) Create(ctx context.Context, key string, data []byte) error {
	if err := b.createObject(ctx, key, data); err != nil {
		return b.wrap("create", key, err)
	}
	return nil
}

func (b *Bucket) createObject(ctx context.Context, key string, data []byte) error {
	path, err := b.path(ctx, key)
	if err != nil {
		return err
	}
	file, err := write(ctx, path, bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return err
	}
	if err := errors.Join(link(file, path, data), disk.RemoveTemporary(file)); err != nil {
		return err
	}
	return disk.SyncFolder(filepath.Dir(path))
}

// link gives a temporary file its place, unless there is a file with other bytes: that is ErrExists.
func link(temporary, path string, data []byte) error {
	for {
		err := disk.Place(temporary, path)
		if !errors.Is(err, fs.ErrExist) {
			return err
		}
		if err = agrees(path, data); !missing(err) {
			return err
		} // else deleted since
	}
}

// agrees returns ErrExists unless a file has the same bytes.
func agrees(path string, data []byte) error {
	if info, err := os.Stat(path); err != nil {
		return err
	} else if info.IsDir() {
		return fmt.Errorf("%s holds objects, and no key may be a path prefix of another", path)
	} else if info.Size() != int64(len(data)) {
		return storage.ErrExists
	}
	f, err := system.Open(path)
	if err != nil {
		return err
	}
	have, err := io.ReadAll(f)
	if err == nil && !bytes.Equal(have, data) {
		err = storage.ErrExists
	}
	return errors.Join(err, f.Close())
}

// write makes a temporary file beside a path, and the folder when it is missing. While the file is there, no Delete can
// remove the folder.
func write(ctx context.Context, path string, body io.Reader, size int64) (file string, err error) {
	folder, begun := filepath.Dir(path), false
	for range attempts {
		if err = makeFolder(folder); err != nil {
			return "", err
		}
		file, err = disk.Successor(path, filepath.Join(folder, disk.TemporaryPrefix), 0o644, func(w io.Writer) error {
			begun = true
			_, err := storage.CopyBody(ctx, w, body, size)
			return err
		})
		if begun || !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return file, err
}

// makeFolder makes a folder and its parents, and flushes each parent that got a new entry.
func makeFolder(path string) error {
	for range attempts {
		err := disk.Mkdir(path, 0o755)
		switch {
		case err == nil:
			return disk.SyncFolder(filepath.Dir(path))
		case errors.Is(err, fs.ErrExist):
			info, err := os.Stat(path)
			if missing(err) {
				continue
			}
			if err == nil && !info.IsDir() {
				err = fmt.Errorf("%s is an object, and no key may be a path prefix of another", path)
			}
			return err
		case errors.Is(err, fs.ErrNotExist): // on Windows also where a part is an object
			if err := makeFolder(filepath.Dir(path)); err != nil {
				return err
			}
		case errors.Is(err, syscall.ENOTDIR):
			return fmt.Errorf("a part of %s is an object, and no key may be a path prefix of another", path)
		default:
			return err
		}
	}
	return fmt.Errorf("make folder %s: it keeps being removed", path)
}

// replace renames the temporary file to its place, which may be an empty folder that a Delete did not get to remove.
func replace(from, to string) error {
	err := disk.Rename(from, to)
	if !errors.Is(err, fs.ErrExist) && !errors.Is(err, syscall.EISDIR) {
		return err
	}
	if syscall.Rmdir(to) != nil { // it removes nothing but an empty folder
		return fmt.Errorf("%s holds objects, and no key may be a path prefix of another", to)
	}
	return disk.Rename(from, to)
}
