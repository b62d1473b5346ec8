package hub

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/sleep"
	"pupil/internal/base/system"
)

// lock waits until no other process, Pupil or Python, is downloading a blob. It reports that download's progress, and gives up if it stalls for longer
// than its retries would take.
func (s *Snapshot) lock(ctx context.Context, m metadata) (unlock func(), err error) {
	if err := disk.MkdirAll(s.cache.locks, 0o777); err != nil {
		return nil, unwritable(err)
	}
	path, patience := filepath.Join(s.cache.locks, m.etag+".lock"), s.client.patience()
	for seen, since := int64(0), time.Now(); ; {
		f, err := tryLock(path)
		if err == nil {
			return func() { _ = f.Close() }, nil
		}
		if !errors.Is(err, system.ErrLocked) {
			return nil, unwritable(err)
		}
		if all := s.cache.partials(m.etag); len(all) > 0 && all[0].Size() != seen {
			seen, since = all[0].Size(), time.Now()
			s.report(m, seen, m.size)
		}
		if time.Since(since) > patience {
			return nil, fmt.Errorf("another process holds %s and has downloaded nothing for %v; stop it, and try again", path, patience)
		}
		if err := sleep.For(ctx, s.client.Pause/10); err != nil {
			return nil, err
		}
	}
}

// tryLock locks a file. On a file system without locks, each process downloads its own copy.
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

// patience is the longest that a live download can stall.
func (c *Client) patience() time.Duration { return (attempts + 1) * c.Stall }
