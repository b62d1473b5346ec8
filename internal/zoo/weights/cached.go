package weights

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"pupil/internal/base/system"
	"pupil/storage"
	"pupil/storage/dir"
	"pupil/storage/diskcache"
)

// cached is a folder of a remote store whose weights are read from this machine's cache on disk. They are there under their SHA-256, so all
// processes map the same file, and each checks it once.
type cached struct {
	storage.Bucket
	cache *diskcache.Cache

	mu      sync.Mutex
	sums    map[string]string // of objects, as far as they are known beforehand or have been computed
	checked map[string]bool
}

// throughCache makes a model read its weights through a cache, if this can keep them. sums are the SHA-256 that files should have.
func (m *Model) throughCache(ctx context.Context, cache *diskcache.Cache, sums map[string]string) error {
	c := &cached{Bucket: m.Folder, cache: cache, sums: sums, checked: map[string]bool{}}
	_, _, err := c.LocalFile(ctx, m.File)
	if err == nil {
		m.Folder = c
	}
	if errors.Is(err, diskcache.ErrNoRoom) {
		return nil
	}
	return err
}

// Get implements storage.Bucket.
func (c *cached) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	if !IsFile(key) || length >= 0 {
		return c.Bucket.Get(ctx, key, offset, length)
	}
	path, _, err := c.LocalFile(ctx, key)
	if errors.Is(err, diskcache.ErrNoRoom) {
		return c.Bucket.Get(ctx, key, offset, length)
	}
	if err != nil {
		return nil, err
	}
	folder, err := dir.New(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	return folder.Get(ctx, filepath.Base(path), offset, length)
}

// LocalFile returns a file of this machine that has an object's content, and its SHA-256 in hex. The error is diskcache.ErrNoRoom where the cache
// cannot keep it.
func (c *cached) LocalFile(ctx context.Context, key string) (path, sum string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.checked[key] {
		if path, ok := c.cache.File(piece(c.sums[key])); ok {
			return path, c.sums[key], nil
		}
	}
	objects, err := c.List(ctx, key)
	i := slices.IndexFunc(objects, func(o storage.Object) bool { return o.Key == key })
	switch {
	case errors.Is(err, storage.ErrUnavailable):
		return "", "", err
	case err != nil: // the credentials may allow no listing
		return "", "", errors.Join(diskcache.ErrNoRoom, err)
	case i < 0:
		return "", "", fmt.Errorf("get %s/%s: %w", c.URL(), key, storage.ErrNotFound)
	}
	if path, sum = c.find(ctx, objects[i]); path == "" {
		defer c.cache.Turn(ctx)()
		if path, sum = c.find(ctx, objects[i]); path == "" {
			if path, sum, err = c.download(ctx, objects[i]); err != nil {
				return "", "", err
			}
		}
	}
	c.checked[key], c.sums[key] = true, sum
	return path, sum, nil
}

func piece(sum string) string { return "weights-" + sum }

// alias names the piece that holds the SHA-256 of an object as it is now.
func (c *cached) alias(o storage.Object) string {
	return fmt.Sprintf("weights-of-%x", sha256.Sum256(fmt.Appendln(nil, c.URL(), o.Key, o.Size, o.Modified.UnixNano())))
}

// find returns the cache's file with an object's content, if it has a sound one.
func (c *cached) find(ctx context.Context, o storage.Object) (path, sum string) {
	if sum = c.sums[o.Key]; sum == "" {
		data, _ := c.cache.Read(c.alias(o), 0, 2*sha256.Size)
		sum = string(data)
	}
	path, ok := c.cache.File(piece(sum))
	if !ok {
		return "", ""
	}
	f, err := system.Open(path)
	if err != nil {
		return "", ""
	}
	defer f.Close()
	if got, err := sumOf(ctx, io.Discard, f, -1); err != nil || got != sum {
		return "", "" // a download replaces it
	}
	return path, sum
}

func (c *cached) download(ctx context.Context, o storage.Object) (path, sum string, err error) {
	// Stores give times in seconds, so an object as new as this could be replaced by one with the same alias.
	settled := time.Since(o.Modified) > 2*time.Second
	path, err = c.cache.AddFile(o.Size, func(w io.Writer) (string, error) {
		r, err := c.Bucket.Get(ctx, o.Key, 0, -1)
		if err != nil {
			return "", err
		}
		defer r.Close()
		if sum, err = sumOf(ctx, w, r, o.Size); err != nil {
			return "", fmt.Errorf("read %s/%s: %w", c.URL(), o.Key, err)
		}
		return piece(sum), nil
	})
	if err == nil && settled {
		c.cache.Add(ctx, c.alias(o), []byte(sum))
	}
	return path, sum, err
}

// sumOf copies size bytes (-1: all there are), and returns their SHA-256 in hex.
func sumOf(ctx context.Context, to io.Writer, from io.Reader, size int64) (string, error) {
	h := sha256.New()
	_, err := storage.CopyBody(ctx, io.MultiWriter(to, h), from, size)
	return fmt.Sprintf("%x", h.Sum(nil)), err
}
