// Package diskcache keeps pieces of remote objects in a folder of this machine, up to a size, for all processes that use the
// folder.
//
// Add writes a piece to a temporary file and renames it, so that a crash never leaves a partial piece. Write puts parts into a piece one by one: what
// nobody has written yet is a hole, which takes no room and reads as zeros. The least recently used pieces are evicted first. A cache never fails its
// user: a folder that cannot be written, or a full disk, only costs the next use another download. It does not know what a piece must hold: its user
// checks that, and calls Drop, or writes again, where it is damaged.
package diskcache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
)

// DefaultSize is the limit of a cache when the environment sets none.
const DefaultSize = 10 << 30

const (
	suffix    = ".piece"
	temporary = ".tmp-"
	lockName  = ".lock"
	abandoned = time.Hour   // after which a temporary file is a dead process's
	touched   = time.Minute // how exactly the last use is kept
)

// Cache is a folder of pieces. It is safe for concurrent use, by several processes too.
type Cache struct {
	folder string
	limit  int64 // bytes
	logger *slog.Logger
	pinned string // prefix of names, see Pin; "": none

	full atomic.Bool // of pinned pieces, when the folder was last measured

	mu     sync.Mutex
	added  int64 // bytes, since the folder was last measured
	ready  bool  // it was measured once
	warned bool  // that something is wrong with the folder
}

// New returns the cache in a folder, which is made when it is first used, with a limit in bytes. logger may be nil.
func New(folder string, limit int64, logger *slog.Logger) *Cache {
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	return &Cache{folder: folder, limit: limit, logger: logger}
}

// Pin returns the same folder for a user that reads the pieces with a prefix in a cycle. They displace other pieces but not each other: once they
// fill the folder, no more are stored. Otherwise, with too little room, each would go just before it is needed again.
func (c *Cache) Pin(prefix string) *Cache {
	return &Cache{folder: c.folder, limit: c.limit, logger: c.logger, pinned: prefix}
}

// Capacity is how many bytes the folder holds before pieces go. The rest of the limit is for what is added between two measurements.
func (c *Cache) Capacity() int64 { return c.limit - c.limit/10 }

// DefaultFolder is pupil/name below the user's folder of caches.
func DefaultFolder(name string) string {
	base, err := os.UserCacheDir()
	if err != nil {
		base = os.TempDir() // a service without a home
	}
	return filepath.Join(base, "pupil", name)
}

// FromEnvironment returns the cache that PUPIL_CACHE_DIR and PUPIL_CACHE_SIZE describe: a folder (default: pupil/blocks below
// the user's folder of caches) and a size, as 500MB or 20GB (default 10GB); 0 gives nil, no cache.
func FromEnvironment(getenv func(string) string, logger *slog.Logger) (*Cache, error) {
	limit := int64(DefaultSize)
	if text := getenv("PUPIL_CACHE_SIZE"); text != "" {
		var err error
		if limit, err = ParseSize(text); err != nil {
			return nil, fmt.Errorf("PUPIL_CACHE_SIZE: %w", err)
		}
	}
	if limit == 0 {
		return nil, nil
	}
	return New(cmp.Or(getenv("PUPIL_CACHE_DIR"), DefaultFolder("blocks")), limit, logger), nil
}

// ParseSize reads a size in bytes, as 500MB or 20GB.
func ParseSize(text string) (int64, error) {
	number, factor := strings.ToUpper(strings.TrimSpace(text)), int64(1)
	for unit, f := range map[string]int64{"KB": 1e3, "MB": 1e6, "GB": 1e9, "TB": 1e12} {
		if n, ok := strings.CutSuffix(number, unit); ok {
			number, factor = strings.TrimSpace(n), f
		}
	}
	n, err := strconv.ParseFloat(number, 64)
	if err != nil || !(n >= 0 && n*float64(factor) < 1<<62) {
		return 0, fmt.Errorf("%q is not a size; use a value such as 500MB or 20GB, or 0 for no cache", text)
	}
	return int64(n * float64(factor)), nil
}

// Read returns length bytes at offset of a piece, and whether it has it. name is a valid file's name.
func (c *Cache) Read(name string, offset, length int64) ([]byte, bool) {
	f, err := system.Open(c.path(name))
	if err != nil {
		return nil, false
	}
	defer f.Close()
	data := make([]byte, length)
	if _, err := f.ReadAt(data, offset); err != nil && (!errors.Is(err, io.EOF) || length > 0) {
		return nil, false
	}
	if info, err := f.Stat(); err == nil && time.Since(info.ModTime()) > touched {
		_ = os.Chtimes(f.Name(), time.Time{}, time.Now()) // the time of the last use; it may be another user's file
	}
	return data, true
}

// Add stores a piece, if it can, and makes room.
func (c *Cache) Add(ctx context.Context, name string, data []byte) {
	c.store(ctx, data, func() error { return c.add(name, data) })
}

// Write stores data at an offset of a piece, if it can, and makes room. The rest of the piece stays as it is. A crash, or a disk
// that is full, can leave a part of data. It reports whether all was stored.
func (c *Cache) Write(ctx context.Context, name string, offset int64, data []byte) bool {
	return c.store(ctx, data, func() error {
		f, err := disk.OpenFile(c.path(name), os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil {
			return err
		}
		_, err = f.WriteAt(data, offset)
		return errors.Join(err, f.Close())
	})
}

// store makes room for data and writes it, and reports whether it could.
func (c *Cache) store(ctx context.Context, data []byte, write func() error) bool {
	n := int64(len(data))
	if n > c.limit || ctx.Err() != nil {
		return false
	}
	err := disk.MkdirAll(c.folder, 0o755)
	if err == nil && c.grow(n) {
		c.shrink(c.Capacity()-n, c.limit)
	}
	if c.full.Load() {
		return false
	}
	if err == nil {
		if err := disk.CheckSpare(c.folder, n); err != nil {
			c.warn(err)
			return false
		}
		err = write()
	}
	if err != nil {
		if errors.Is(err, syscall.ENOSPC) {
			c.shrink(c.limit/2, c.limit/2) // others fill the disk as well: leave it some room
		}
		c.warn(err)
	}
	return err == nil
}

func (c *Cache) add(name string, data []byte) error {
	file, err := disk.Temporary(filepath.Join(c.folder, temporary), 0o600, false, disk.Bytes(data))
	if err != nil {
		return err
	}
	if err := disk.Rename(file, c.path(name)); err != nil {
		return errors.Join(err, disk.Remove(file))
	}
	return nil
}

// share is the part of the limit that a user adds before it measures the folder again: so far over the limit can each go.
const share = 50

// grow counts what is added, and reports whether the folder must be measured.
func (c *Cache) grow(n int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.added += n
	if c.ready && c.added < c.limit/share {
		return false
	}
	c.ready, c.added = true, 0
	return true
}

// Drop removes a piece that is damaged.
func (c *Cache) Drop(name string) { _ = os.Remove(c.path(name)) }

// path is where a piece is. Every access asks for it, so it also marks the folder as in use.
func (c *Cache) path(name string) string {
	disk.Use(c.folder)
	return filepath.Join(c.folder, name+suffix)
}

// warn logs what is wrong with the folder, once.
func (c *Cache) warn(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.warned {
		c.warned = true
		c.logger.Warn("cannot write the disk cache; data will be downloaded again when needed", "folder", c.folder, "err", err)
	}
}

// shrink removes the pieces that were not used for longest until at most target bytes are left, and what dead processes have
// left behind. Pinned pieces go last, and down to pinnedTarget only. One user does it at a time; others read meanwhile.
func (c *Cache) shrink(target, pinnedTarget int64) {
	lock, err := os.OpenFile(filepath.Join(c.folder, lockName), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		c.warn(err)
		return
	}
	defer lock.Close() // which releases it
	if err := system.Lock(lock, true); err != nil {
		c.warn(err)
		return
	}
	entries, err := os.ReadDir(c.folder)
	if err != nil {
		c.warn(err)
		return
	}
	var pieces, pinned []fs.FileInfo
	total := int64(0)
	for _, e := range entries {
		info, err := e.Info()
		switch {
		case err != nil:
		case strings.HasPrefix(e.Name(), temporary) && time.Since(info.ModTime()) > abandoned:
			_ = os.Remove(filepath.Join(c.folder, e.Name()))
		case !strings.HasSuffix(e.Name(), suffix):
		case c.pinned != "" && strings.HasPrefix(e.Name(), c.pinned):
			pinned = append(pinned, info)
			total += system.Taken(info)
		default:
			pieces = append(pieces, info)
			total += system.Taken(info)
		}
	}
	total = c.evict(pinned, c.evict(pieces, total, target), pinnedTarget)
	c.full.Store(len(pinned) > 0 && total > target)
}

// evict removes the least recently used of some pieces until the folder's total is at most target, and returns that total.
func (c *Cache) evict(pieces []fs.FileInfo, total, target int64) int64 {
	slices.SortFunc(pieces, func(a, b fs.FileInfo) int {
		return cmp.Or(a.ModTime().Compare(b.ModTime()), cmp.Compare(a.Name(), b.Name()))
	})
	for _, p := range pieces {
		if total <= target {
			break
		}
		if err := disk.Remove(filepath.Join(c.folder, p.Name())); err == nil || errors.Is(err, fs.ErrNotExist) {
			total -= system.Taken(p)
		}
	}
	return total
}
