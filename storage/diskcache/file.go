package diskcache

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/sleep"
	"pupil/internal/base/system"
)

// ErrNoRoom says that a cache cannot keep a file: it is too small, or its folder cannot be written. Test for it with errors.Is.
var ErrNoRoom = errors.New("the disk cache cannot store the file")

// File returns the path of a piece, for a user that maps it, and whether the cache has it. That counts as a use.
func (c *Cache) File(name string) (string, bool) {
	if _, err := os.Stat(c.path(name)); err != nil {
		return "", false
	}
	_ = os.Chtimes(c.path(name), time.Time{}, time.Now()) // it may be another user's file
	return c.path(name), true
}

// AddFile streams a piece of a size into the cache and returns its path. content writes it and then names it, so that the name can be its hash.
// The error is content's own, or ErrNoRoom.
func (c *Cache) AddFile(size int64, content func(io.Writer) (name string, err error)) (string, error) {
	if size > c.Capacity() {
		return "", ErrNoRoom
	}
	if err := disk.MkdirAll(c.folder, 0o755); err != nil {
		return "", errors.Join(ErrNoRoom, err)
	}
	c.shrink(c.Capacity()-size, c.limit)
	if err := disk.CheckSpare(c.folder, size); err != nil {
		c.warn(err)
		return "", errors.Join(ErrNoRoom, err)
	}
	var name string
	var failed error // content's, other than that of a write
	file, err := disk.Temporary(filepath.Join(c.folder, temporary), 0o600, false, func(w io.Writer) (err error) {
		to := &watched{to: w}
		name, err = content(to)
		if !to.failed {
			failed = err
		}
		return err
	})
	if failed != nil {
		return "", failed
	}
	if err == nil {
		if err = disk.Rename(file, c.path(name)); err != nil {
			err = errors.Join(err, disk.Remove(file))
		}
	}
	if err != nil {
		c.warn(err)
		return "", errors.Join(ErrNoRoom, err)
	}
	return c.path(name), nil
}

// watched remembers that a write has failed.
type watched struct {
	to     io.Writer
	failed bool
}

func (w *watched) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	w.failed = w.failed || err != nil
	return n, err
}

// Turn waits until no other user of the folder has its turn, so that a large file is downloaded by one of them. It only saves work: it does not wait
// for one that has stopped writing, nor where the folder cannot be locked.
func (c *Cache) Turn(ctx context.Context) (end func()) {
	const patience, poll = 10 * time.Second, 50 * time.Millisecond
	_ = disk.MkdirAll(c.folder, 0o755)
	lock, err := os.OpenFile(filepath.Join(c.folder, lockName+"-turn"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return func() {}
	}
	for since := time.Now(); errors.Is(system.Lock(lock, false), system.ErrLocked) && sleep.For(ctx, poll) == nil; {
		if time.Since(since) > patience {
			if since = c.lastWrite(); time.Since(since) > patience {
				break
			}
		}
	}
	return func() { _ = lock.Close() }
}

// lastWrite is when a temporary file last changed.
func (c *Cache) lastWrite() (last time.Time) {
	entries, _ := os.ReadDir(c.folder)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), temporary) {
			continue
		}
		if info, err := system.StatGrowing(filepath.Join(c.folder, e.Name())); err == nil && info.ModTime().After(last) && info.ModTime().Before(time.Now()) {
			last = info.ModTime()
		}
	}
	return last
}
