package hub

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"pupil/internal/disk"
	"pupil/internal/sleep"
	"pupil/internal/system"
)

// lock waits until no other process downloads a blob, be it Pupil or Python. It reports the other's progress, and gives up when there is none
// for longer than the other would have tried.
func (s *Snapshot) lock(ctx context.Context, m metadata) (unlock func(), err error) {
	if err := disk.MkdirAll(s.cache.locks, 0o777); err != nil {
		return nil, unwritable(err)
	}
	path, patience := filepath.Join(s.cache.locks, m.etag+".lock"), (attempts+1)*s.client.Stall
	for seen, since := int64(0), time.Now(); ; {
		f, err := tryLock(path)
		if err == nil {
			return func() { _ = f.Close() }, nil
		}
		if !errors.Is(err, system.ErrLocked) {
			return nil, unwritable(err)
		}
		if size := s.cache.partial(m.etag); size != seen {
			seen, since = size, time.Now()
			s.report(m, size, m.size)
		}
		if time.Since(since) > patience {
			return nil, fmt.Errorf("another process holds %s and has downloaded nothing for %v; stop it, and try again", path, patience)
		}
		if err := sleep.For(ctx, s.client.Pause/10); err != nil {
			return nil, err
		}
	}
}

// tryLock takes the lock of a file. A file system without locks goes without: the hash shows if two downloads got in each other's way.
func tryLock(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o666)
	if err != nil {
		return nil, err
	}
	if errors.Is(system.Lock(f, false), system.ErrLocked) || !stillAt(f, path) {
		return nil, errors.Join(system.ErrLocked, f.Close())
	}
	return f, nil
}

// stillAt reports whether an open file has not been removed, as some versions of Python's filelock do when they release it.
func stillAt(f *os.File, path string) bool {
	mine, _ := f.Stat()
	there, err := os.Stat(path)
	return err == nil && os.SameFile(mine, there)
}

// partial is the size of the longest partial download of a blob. Python's have a random part in their names.
func (c cache) partial(etag string) (size int64) {
	entries, _ := os.ReadDir(filepath.Dir(c.blob(etag)))
	for _, e := range entries {
		if info, err := e.Info(); err == nil && strings.HasPrefix(e.Name(), etag) && strings.HasSuffix(e.Name(), ".incomplete") {
			size = max(size, info.Size())
		}
	}
	return size
}
