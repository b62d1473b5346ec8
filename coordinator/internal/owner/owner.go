// Package owner gives a storage one cluster as its owner. The cluster's leader keeps rewriting a mark in the storage. Another cluster takes the storage
// only if the mark was released or has stopped changing, so no clocks need to agree.
package owner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/sleep"
	"pupil/internal/base/stall"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

const (
	// File is the key of the mark. No run can have this name.
	File = "@cluster.json"
	// Renewal is the time between two writes of the mark.
	Renewal = 3 * time.Second

	lapse    = 10 * time.Second // after which the owner of an unchanged mark counts as gone
	patience = 3 * time.Second  // with a storage that says nothing
)

// ErrTaken says that another cluster owns a storage.
var ErrTaken = errors.New("another cluster is using the storage")

// Leader is the process of a coordinator.
type Leader struct {
	ID      string `json:"coordinator"`
	Host    string `json:"host"`
	Address string `json:"address"` // for other coordinators
	Process string `json:"process"` // differs with each start
}

// Mark says who owns a storage, and has what the next owner must know.
type Mark struct {
	Leader
	Beat     string `json:"beat"`               // differs with each write
	Released bool   `json:"released,omitempty"` // the cluster has shut down

	Storage   string               `json:"storage"`             // URL at which the mark was written
	Originals map[string]time.Time `json:"originals,omitempty"` // the URLs from which the storage was copied or moved, and when that was noticed
	Served    bool                 `json:"served,omitempty"`    // workers may use the storage through the coordinators
}

// use opens a storage for work, and gives up if it does not answer.
func use(ctx context.Context, url string, work func(context.Context, storage.Bucket) error) error {
	err := stall.Within(ctx, patience, func(ctx context.Context) error {
		b, err := buckets.Open(ctx, url)
		if err != nil {
			return err
		}
		return work(ctx, b)
	})
	if errors.Is(err, stall.Err) || errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w: %w", storage.ErrUnavailable, err)
	}
	return err
}

// Read returns the mark of a storage. The mark is empty if the file is missing or damaged.
func Read(ctx context.Context, url string) (m Mark, err error) {
	err = use(ctx, url, func(ctx context.Context, b storage.Bucket) error {
		data, err := storage.ReadAll(ctx, b, File, 1<<20)
		if errors.Is(err, storage.ErrNotFound) || err == nil && json.Unmarshal(data, &m) != nil {
			m = Mark{}
			return nil
		}
		return err
	})
	if m.Storage != "" && m.Storage != url {
		if m.Originals == nil {
			m.Originals = map[string]time.Time{}
		}
		m.Originals[m.Storage] = time.Now().UTC()
		delete(m.Originals, url)
	}
	return m, err
}

func (m Mark) taken(url string) error {
	return fmt.Errorf("%w %s, led by coordinator %s on %s (%s)", ErrTaken, location.Redact(url), m.ID, m.Host, m.Address)
}

// Claim is a coordinator's hold on its storage. It is safe for concurrent use.
type Claim struct {
	Storage string
	Self    Leader
	HasLed  func(process string) bool // reports whether a process has led this coordinator's cluster

	lapsed  sync.Map    // has the beats that were seen not to change
	written atomic.Bool // this process has written the mark

	writing sync.Mutex
	beats   int
	vacated bool // see Vacate
}

// Ours reports whether this cluster has written a mark. A former leader with this coordinator's id does not count, since this coordinator may have been
// started from a copy of that leader's data folder.
func (c *Claim) Ours(m Mark) bool {
	return m.Process == c.Self.Process || m.ID != c.Self.ID && c.HasLed(m.Process)
}

// Check reads the mark of a storage, and returns ErrTaken if another cluster may be alive there.
func (c *Claim) Check(ctx context.Context, url string) (Mark, error) {
	m, err := Read(ctx, url)
	_, lapsed := c.lapsed.Load(m.Beat)
	replaced := m.ID == c.Self.ID && m.Host == c.Self.Host && m.Address == c.Self.Address // two processes cannot listen there
	if url == c.Storage && c.written.Load() {                                             // such a mark is then from a clone of this machine
		replaced = false
	}
	if err != nil || m.Process == "" || m.Released || lapsed || replaced || c.Ours(m) {
		return m, err
	}
	return m, m.taken(url)
}

// Watch is Check that takes the time to be sure: ErrTaken means that the other cluster has renewed its mark.
func (c *Claim) Watch(ctx context.Context, url string) error {
	return c.watch(ctx, func() (Mark, error) { return c.Check(ctx, url) })
}

// watch repeats a check until the mark changes or has lapsed. The time of the reads counts too. A long gap counts only in part, since the whole machine may
// have been frozen, and the other coordinator with it.
func (c *Claim) watch(ctx context.Context, check func() (Mark, error)) error {
	const pause, longest = time.Second / 4, time.Second
	first, err := check()
	for m, waited := first, time.Duration(0); errors.Is(err, ErrTaken) && m.Beat == first.Beat; {
		if waited >= lapse {
			c.lapsed.Store(m.Beat, true)
			return nil
		}
		began := time.Now()
		if err := sleep.For(ctx, pause); err != nil {
			return err
		}
		m, err = check()
		waited += min(time.Since(began), longest)
	}
	return err
}

// Renew writes this coordinator's mark after an edit, unless Check fails.
func (c *Claim) Renew(ctx context.Context, edit func(*Mark)) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	m, err := c.Check(ctx, c.Storage)
	if c.vacated = c.vacated && c.emptyFolder() != ""; err != nil || c.vacated {
		return err
	}
	c.beats++
	m.Leader, m.Beat, m.Released, m.Storage = c.Self, fmt.Sprintf("%s-%d", c.Self.Process, c.beats), false, c.Storage
	edit(&m)
	data, err := json.Marshal(m)
	if err != nil {
		return err
	}
	err = use(ctx, c.Storage, func(ctx context.Context, b storage.Bucket) error {
		return storage.WriteAll(ctx, b, File, append(data, '\n'))
	})
	if err == nil {
		c.written.Store(true)
	}
	return err
}

// Vacate removes the mark from a folder in which everything else was deleted. Renew writes the mark again once the folder has files.
func (c *Claim) Vacate(ctx context.Context) {
	c.writing.Lock()
	defer c.writing.Unlock()
	if folder := c.emptyFolder(); folder != "" {
		if m, _ := Read(ctx, c.Storage); c.Ours(m) {
			c.vacated = disk.Remove(filepath.Join(folder, File)) == nil
		}
	}
}

// emptyFolder returns the storage's path if the storage is a folder with no file but the mark, and otherwise "".
func (c *Claim) emptyFolder() string {
	folder := location.LocalPath(c.Storage)
	if folder == "" || fs.WalkDir(os.DirFS(folder), ".", func(key string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() && key != File {
			return fs.ErrExist
		}
		return err
	}) != nil {
		return ""
	}
	return folder
}
