package disk

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"pupil/internal/base/system"
)

// A claim tells temporary files that are in use from those of a killed process. Their names begin with .pupil-tmp-MACHINE-RANDOM-, and their process
// holds the lock of the one that ends in "lock". Locks may not reach other machines, so only this machine's are trusted.
type claim struct {
	prefix string
	lock   *os.File // nil: there is none, and only age tells
}

var (
	temporaryName = regexp.MustCompile(`^\.pupil-tmp-(?:([0-9a-f]{8})-([A-Z2-7]{10})-)?(?:lock|work|[A-Z2-7]{26})$`)

	machine = sync.OnceValue(func() string {
		name, _ := os.Hostname()
		return fmt.Sprintf("%.4x", sha256.Sum256([]byte(name)))
	})

	swept, used sync.Map // by folder
)

// newClaim reserves names in a folder. A process's first claim there removes what killed processes have left.
func newClaim(folder string) claim {
	if _, done := swept.LoadOrStore(folder, true); !done {
		abandoned, _ := Leftovers(folder)
		for _, path := range abandoned {
			_ = os.RemoveAll(path) // it may be another user's
		}
	}
	c := claim{prefix: filepath.Join(folder, TemporaryPrefix+machine()+"-"+rand.Text()[:10]+"-")}
	c.lock, _ = os.OpenFile(c.prefix+"lock", os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o644)
	if c.lock != nil && system.Lock(c.lock, false) != nil {
		c.release()
		c.lock = nil
	}
	return c
}

func (c claim) release() {
	if c.lock != nil {
		_ = c.lock.Close()
		_ = os.Remove(c.lock.Name())
	}
}

// WorkFolder makes a hidden, private folder in parent. Call remove when it has been renamed or is no longer needed.
func WorkFolder(parent string) (path string, remove func(), err error) {
	c := newClaim(parent)
	path = c.prefix + "work"
	if err := os.Mkdir(path, 0o700); err != nil {
		c.release()
		return "", nil, err
	}
	return path, func() {
		_ = os.RemoveAll(path)
		c.release()
	}, nil
}

// Leftovers lists a folder's temporary files and folders: first those whose process has ended, then those that may be in use. Without a usable lock,
// anything unchanged for a day counts as abandoned.
func Leftovers(folder string) (abandoned, live []string) {
	entries, _ := os.ReadDir(folder)
	for _, e := range entries {
		name := temporaryName.FindStringSubmatch(e.Name())
		if name == nil {
			continue
		}
		path := filepath.Join(folder, e.Name())
		err := probe(filepath.Join(folder, TemporaryPrefix+name[1]+"-"+name[2]+"-lock"))
		dead := err == nil && name[1] == machine()
		if !dead && !errors.Is(err, system.ErrLocked) {
			_, changed := Measure(path)
			dead = time.Since(changed) > 24*time.Hour
		}
		if dead {
			abandoned = append(abandoned, path)
		} else {
			live = append(live, path)
		}
	}
	return abandoned, live
}

// Measure returns the bytes that a file or the files in a folder take, and the time of the last change. It follows no links.
func Measure(path string) (bytes int64, changed time.Time) {
	_ = filepath.WalkDir(path, func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		if info, err := e.Info(); err == nil {
			if info.Mode().IsRegular() {
				bytes += system.Taken(info)
			}
			if info.ModTime().After(changed) {
				changed = info.ModTime()
			}
		}
		return nil
	})
	return bytes, changed
}

// Use marks a cache's folder as in use until the process ends, unless its parent is marked or it does not exist yet.
func Use(folder string) {
	folder = filepath.Clean(folder)
	for _, path := range [...]string{folder, filepath.Dir(folder)} {
		if _, ok := used.Load(path); ok {
			return
		}
	}
	if f := system.Share(folder); f != nil {
		used.Store(folder, f)
	}
}

// InUse reports whether a process holds a lock on a file or folder.
func InUse(path string) bool { return errors.Is(probe(path), system.ErrLocked) }

// probe takes a lock and releases it.
func probe(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0) // NFS locks only what is open for writing
	if err != nil {
		f, err = os.Open(path)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	return system.Lock(f, false)
}
