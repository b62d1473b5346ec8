package pretrained

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/sleep"
	"pupil/internal/base/system"
	"pupil/internal/ops/certificate"
)

// Store keeps files that are fetched when they are first needed. Their names end with "-", the first digits of their SHA-256,
// and an extension.
type Store struct {
	Folder  string   // where fetched files go
	Others  []string // folders that may have them, too; they are only read
	Address string   // URL below which the files lie
}

// Bounds of a download.
const (
	attempts = 3                // without a new byte
	patience = time.Minute      // for the next byte, or another process
	pause    = 2 * time.Second  // before the second attempt without a new byte, then doubled
	poll     = time.Second / 10 // while another process fetches
)

// cached returns the path of a file, or "" if no folder has it.
func (s *Store) cached(file string) string {
	for _, folder := range append([]string{s.Folder}, s.Others...) {
		path := filepath.Join(folder, file)
		if info, err := os.Stat(path); folder != "" && err == nil && info.Mode().IsRegular() {
			return path
		}
	}
	return ""
}

// Find returns the path of a file.
func (s *Store) Find(ctx context.Context, file string, progress Progress) (string, error) {
	if path := s.cached(file); path != "" {
		return path, nil
	}
	if err := disk.MkdirAll(s.Folder, 0o755); err != nil {
		return "", unwritable(err)
	}
	path := filepath.Join(s.Folder, file)
	unlock, err := lock(ctx, path+".lock")
	if err != nil {
		return "", cmp.Or(ctx.Err(), unwritable(err))
	}
	defer unlock()
	if _, err := os.Stat(path); err == nil { // another process has fetched it meanwhile
		return path, nil
	}
	if err := s.fetch(ctx, file, path+".part", progress); system.DiskFull(err) {
		_ = disk.Remove(path + ".part") // it cannot be finished, and must not keep the disk full
		return "", unwritable(err)
	} else if err != nil {
		return "", fmt.Errorf("download %s: %w (set %s to use a mirror, or put the file in %s by hand)", s.url(file), err, Mirror, s.Folder)
	}
	if err := disk.Rename(path+".part", path); err != nil {
		return "", err
	}
	return path, nil
}

// unwritable explains why the folder takes no file. The advice is for the user's folder of caches, which each system finds by another variable.
func unwritable(err error) error {
	variable := cmp.Or(map[string]string{"windows": "LocalAppData", "darwin": "HOME"}[runtime.GOOS], "XDG_CACHE_HOME")
	return fmt.Errorf("the cache cannot take them: %w; set %s to a folder that you can write to and that has room", err, variable)
}

func (s *Store) url(file string) string { return strings.TrimSuffix(s.Address, "/") + "/" + file }

// lock waits until no other process has the file. It is released when its process ends, too.
func lock(ctx context.Context, path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	for {
		err := system.Lock(f, false)
		if err == nil {
			return func() { _ = f.Close() }, nil
		}
		if !errors.Is(err, system.ErrLocked) {
			return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), f.Close())
		}
		if err := sleep.For(ctx, poll); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
}

// fetch completes a part of the file, and checks it.
func (s *Store) fetch(ctx context.Context, file, part string, progress Progress) error {
	f, err := disk.OpenFile(part, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer f.File.Close() // Sync reports what is not written
	for failed := 0; ; {
		before, err := f.Seek(0, io.SeekEnd)
		if err != nil {
			return err
		}
		again, err := s.attempt(ctx, file, f, before, progress)
		if err == nil {
			break
		}
		after, _ := f.Seek(0, io.SeekEnd)
		failed++
		if after > before {
			failed = 0
		}
		if !again || failed == attempts || ctx.Err() != nil {
			return err
		}
		if failed > 0 {
			if err := sleep.For(ctx, pause<<(failed-1)); err != nil {
				return err
			}
		}
	}
	if err := check(f.File, file); err != nil {
		return errors.Join(err, disk.Remove(part))
	}
	return f.Sync()
}

// attempt asks for what follows the first have bytes. again: another attempt can help.
func (s *Store) attempt(ctx context.Context, file string, f disk.File, have int64, progress Progress) (again bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silent := time.AfterFunc(patience, func() { cancel(fmt.Errorf("no data for %v", patience)) })
	defer silent.Stop()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url(file), nil)
	if err != nil {
		return false, err
	}
	if have > 0 {
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", have))
	}
	client := &http.Client{Transport: certificate.Downloads()}
	response, err := client.Do(request)
	if advice := certificate.Advice(err); advice != "" {
		return false, fmt.Errorf("%w; %s", err, advice)
	}
	if err != nil {
		return true, errors.Join(err, context.Cause(ctx))
	}
	defer response.Body.Close()
	switch {
	case response.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return false, nil // all is there; the check decides
	case response.StatusCode == http.StatusPartialContent &&
		strings.HasPrefix(response.Header.Get("Content-Range"), fmt.Sprintf("bytes %d-", have)):
	case response.StatusCode == http.StatusOK: // from the beginning
		have = 0
		if err := f.Truncate(0); err != nil {
			return false, err
		}
		if _, err := f.Seek(0, io.SeekStart); err != nil {
			return false, err
		}
	default:
		passes := response.StatusCode >= 500 || response.StatusCode == http.StatusTooManyRequests || response.StatusCode == http.StatusRequestTimeout
		return passes, fmt.Errorf("the server answered %s", response.Status)
	}
	if err := disk.CheckRoom(s.Folder, response.ContentLength); err != nil {
		return false, err
	}
	w := &counter{file: f, done: have, progress: progress, seen: func() { silent.Reset(patience) }}
	if response.ContentLength > 0 {
		w.total = have + response.ContentLength
	}
	if _, err := io.Copy(w, response.Body); err != nil {
		return !w.failed, errors.Join(err, context.Cause(ctx))
	}
	return false, nil
}

// counter writes to a file, and reports how far it is.
type counter struct {
	file        disk.File
	done, total int64
	progress    Progress
	seen        func()
	failed      bool
}

func (c *counter) Write(p []byte) (int, error) {
	c.seen()
	n, err := c.file.Write(p)
	c.failed = err != nil
	c.done += int64(n)
	if c.progress != nil {
		c.progress(c.done, c.total)
	}
	return n, err
}

// check compares a file's SHA-256 with the known one, or with the digits in its name.
func check(f *os.File, name string) error {
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return err
	}
	stem := strings.TrimSuffix(name, filepath.Ext(name))
	want := cmp.Or(yoloxSums[name], stem[strings.LastIndex(stem, "-")+1:])
	if got := hex.EncodeToString(h.Sum(nil)); !strings.HasPrefix(got, want) {
		return fmt.Errorf("the download has the SHA-256 %s, which should begin with %s; it was discarded", got, want)
	}
	return nil
}
