package filing

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
)

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func sameFile(a, b string) bool {
	x, _ := os.Stat(a)
	y, _ := os.Stat(b)
	return os.SameFile(x, y)
}

// Inside reports whether a file is below a folder, by whatever links either is reached.
func Inside(folder, file string) bool {
	path, err := system.RealPath(file)
	return err == nil && system.Within(path, folder)
}

// pour writes a file's content. It can be cancelled within a long clip.
func pour(ctx context.Context, w io.Writer, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	for ctx.Err() == nil {
		if _, err := io.CopyN(w, f, 8<<20); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func checksum(ctx context.Context, path string) (string, error) {
	h := sha256.New()
	err := pour(ctx, h, path)
	return hex.EncodeToString(h.Sum(nil)), err
}

// put gives a file a second, new path: by a hard link if that is wanted and possible, or else by a reflink or a copy that appears whole, with the
// original's time.
func (s *Sorter) put(ctx context.Context, from, to string, link bool) error {
	from, err := system.RealPath(from)
	if err != nil || link && disk.Link(from, to) == nil {
		return err
	}
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	draft, mode := filepath.Join(s.work, fmt.Sprintf("clone-%x", sha256.Sum256([]byte(to)))), info.Mode().Perm()|0o200
	if system.Clone(from, draft) == nil {
		err = os.Chmod(draft, mode)
	} else {
		draft, err = disk.Temporary(filepath.Join(s.work, "copy-"), mode, true, func(w io.Writer) error { return pour(ctx, w, from) })
	}
	if err != nil {
		return err
	}
	if err := os.Chtimes(draft, time.Time{}, info.ModTime()); err != nil {
		return err
	}
	switch {
	case disk.Link(draft, to) == nil:
		return disk.Remove(draft)
	case exists(to):
		return &fs.PathError{Op: "create", Path: to, Err: fs.ErrExist}
	}
	return disk.Rename(draft, to) // FAT has no links
}
