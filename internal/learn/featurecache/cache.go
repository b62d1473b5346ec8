// Package featurecache is the folder of features that all of a user's commands share. It holds a [feature.Store] for each model, within one limit, and
// never fails its user: a damaged pack, or a folder that cannot be written, is a cache miss.
package featurecache

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/learn/feature"
	"pupil/storage/dir"
	"pupil/storage/diskcache"
)

// DefaultSize is the limit where the environment sets none.
const DefaultSize = 2e9

// The variables that FromEnvironment reads.
const (
	FolderVariable = "PUPIL_FEATURE_CACHE_DIR"
	SizeVariable   = "PUPIL_FEATURE_CACHE_SIZE"
)

// Cache is a folder of vectors. It is safe for concurrent use, by several processes too. A nil Cache keeps nothing.
type Cache struct {
	folder string
	limit  int64
	failed atomic.Bool
	opened sync.Map // *Vectors by their store's name, so that a process reads each index once
}

// New returns the cache in a folder, which is made when it is first opened, with a limit in bytes.
func New(folder string, limit int64) *Cache { return &Cache{folder: folder, limit: limit} }

// FromEnvironment returns the cache that the variables describe, by default pupil/features in the user's cache folder. It is nil for the size 0, and for a
// user without a home: in a temporary folder others could plant entries.
func FromEnvironment(getenv func(string) string) (*Cache, error) {
	limit := int64(DefaultSize)
	if text := getenv(SizeVariable); text != "" {
		var err error
		if limit, err = diskcache.ParseSize(text); err != nil {
			return nil, fmt.Errorf("%s: %w", SizeVariable, err)
		}
	}
	folder := getenv(FolderVariable)
	if base, err := os.UserCacheDir(); folder == "" && err == nil {
		folder = filepath.Join(base, "pupil", "features")
	}
	if limit == 0 || folder == "" {
		return nil, nil
	}
	return New(folder, limit), nil
}

// Room is Limit, or less if the disk has less to spare. It is 0 only for a nil Cache.
func (c *Cache) Room() int64 {
	if c == nil {
		return 0
	}
	return system.SpaceAt(c.folder).Bound(c.limit)
}

// Warning is a sentence for the user if a vector could not be stored, else "".
func (c *Cache) Warning() string {
	if c == nil || !c.failed.Load() {
		return ""
	}
	return fmt.Sprintf("the feature cache in %s is read-only, full or too small, so features will be computed again; set %s to move it, or %s to resize it (0: off)",
		c.folder, FolderVariable, SizeVariable)
}

// trim deletes packs until the cache is within its limit: patch maps first, since each takes the room of a hundred pooled vectors, and of each kind those
// that were used least recently.
func (c *Cache) trim() {
	type pack struct {
		path string
		fs.FileInfo
	}
	var packs []pack
	var bytes int64
	hex := "[0-9a-f]"
	paths, _ := fs.Glob(os.DirFS(c.folder), strings.Repeat(hex, 32)+"/"+strings.Repeat(hex, 64)+".f[13][62]")
	for _, path := range paths {
		path = filepath.Join(c.folder, path)
		if info, err := os.Stat(path); err == nil {
			packs, bytes = append(packs, pack{path, info}), bytes+system.Taken(info)
		}
	}
	slices.SortFunc(packs, func(a, b pack) int {
		return cmp.Or(cmp.Compare(filepath.Ext(a.path), filepath.Ext(b.path)), a.ModTime().Compare(b.ModTime()))
	})
	for ; bytes > c.limit; packs = packs[1:] {
		_ = disk.Remove(packs[0].path) // another process may have been first
		bytes -= system.Taken(packs[0])
	}
}

// Vectors are the results of one function in a cache, by their inputs. They are safe for concurrent use. A nil Vectors keeps nothing.
type Vectors struct {
	cache *Cache

	mu          sync.Mutex
	store       *feature.Store
	pending     int // bytes
	opened, due time.Time
}

// Open returns the vectors of a function; see [feature.NewStore]. Call Flush after the last Put.
func (c *Cache) Open(ctx context.Context, function any, l feature.Layout) *Vectors {
	if c == nil {
		return nil
	}
	store, err := c.openStore(function, l)
	if err != nil {
		c.failed.Store(true)
		return nil
	}
	known, _ := c.opened.LoadOrStore(store.Name(), &Vectors{cache: c, store: store, opened: time.Now()})
	v := known.(*Vectors)
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.store.Refresh(ctx) == nil {
		_ = v.store.Compact(ctx) // a read-only cache is still of use
	}
	return v
}

func (c *Cache) openStore(function any, l feature.Layout) (*feature.Store, error) {
	if err := disk.MkdirAll(c.folder, 0o700); err != nil { // features reveal much about a private image
		return nil, err
	}
	disk.Use(c.folder)
	bucket, err := dir.New(c.folder)
	if err != nil {
		return nil, err
	}
	return feature.NewStore(bucket, function, l)
}

func key(input []byte) uint64 {
	sum := sha256.Sum256(input)
	return binary.BigEndian.Uint64(sum[:])
}

// Empty reports whether there are no vectors.
func (v *Vectors) Empty() bool {
	if v == nil {
		return true
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.store.Keys()) == 0
}

// Get returns the vector of an input, if it is there and intact.
func (v *Vectors) Get(ctx context.Context, input []byte) ([]float32, bool) {
	if v == nil {
		return nil, false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	vector, found, _ := v.store.Append(ctx, nil, key(input))
	if cells := v.store.Cells(); found && cells != nil {
		vector, found, _ = cells.Append(ctx, vector, key(input))
	}
	return vector, found
}

// Put stores the vector of an input, if it can. Packs are written so often that a killed command loses little of its work.
func (v *Vectors) Put(ctx context.Context, input []byte, vector []float32) {
	if v == nil || v.cache.failed.Load() {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.pending == 0 {
		v.due = time.Now().Add(min(time.Since(v.opened)/8+time.Second/2, 30*time.Second))
	}
	v.pending = v.store.Add(key(input), vector)
	if int64(v.pending) >= min(feature.PackBytes, v.cache.limit/8) || time.Now().After(v.due) {
		v.flush(ctx)
	}
}

// Flush writes what was put, even if ctx has ended.
func (v *Vectors) Flush(ctx context.Context) {
	if v == nil {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.flush(ctx)
}

func (v *Vectors) flush(ctx context.Context) {
	if v.pending == 0 {
		return
	}
	const block = 4096 // the least that a file takes
	if int64(max(v.pending, block)) > v.cache.limit || disk.CheckSpare(v.cache.folder, int64(v.pending)) != nil ||
		v.store.Flush(context.WithoutCancel(ctx)) != nil {
		v.cache.failed.Store(true)
	}
	v.pending = 0
	v.cache.trim()
}
