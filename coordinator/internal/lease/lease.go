// Package lease is the leader's record of which clients are still there, and of the uploads that they hold. The uploads are also noted in the storage, so
// that the next leader can clear up after a client that never returns. The times are kept only in memory.
package lease

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
)

const (
	// Renewal is how long a client's request keeps its lease alive. The client then sends the next one.
	Renewal = 25 * time.Second

	silence   = time.Minute     // a lease outlasts its last renewal by this, which allows for a congested link
	reconnect = 5 * time.Second // a lease outlasts a broken connection by this

	filePrefix = wire.InputsFolder + "/lease-"
)

// Table holds the leases. It is safe for concurrent use.
type Table struct {
	root string // URL of the coordinators' storage

	mu      sync.Mutex
	leases  map[string]*entry
	loaded  bool           // the storage's leases are among them
	sending map[string]int // the files that are arriving, by folder
}

type entry struct {
	api.Lease
	deadline    time.Time
	connections int
	ended       bool // by its client
}

func (e *entry) over() bool { return e.ended || e.connections == 0 && time.Now().After(e.deadline) }

// NewTable returns the table of the storage at a URL.
func NewTable(root string) *Table {
	return &Table{root: root, leases: map[string]*entry{}, sending: map[string]int{}}
}

// Reset forgets all leases, which another leader may have changed.
func (t *Table) Reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.leases, t.loaded = map[string]*entry{}, false
}

// change edits a lease. An unknown one begins now.
func (t *Table) change(name string, edit func(*entry)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.leases[name] == nil {
		t.leases[name] = &entry{deadline: time.Now().Add(silence)}
	}
	edit(t.leases[name])
}

// Load takes over the leases of earlier leaders, unless that is done.
func (t *Table) Load(ctx context.Context) error {
	t.mu.Lock()
	loaded := t.loaded
	t.mu.Unlock()
	if loaded {
		return nil
	}
	b, err := buckets.Open(ctx, t.root)
	if err != nil {
		return err
	}
	files, err := b.List(ctx, filePrefix)
	if err != nil {
		return err
	}
	for _, f := range files {
		if f.Size > api.MaxBody { // Set has not written this file
			continue
		}
		data, err := storage.ReadAll(ctx, b, f.Key, api.MaxBody)
		if err != nil {
			return err
		}
		t.change(strings.TrimPrefix(f.Key, filePrefix), func(e *entry) {
			if e.Uploads == nil {
				_ = json.Unmarshal(data, &e.Lease) // a damaged lease holds nothing, and expires
			}
		})
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.loaded = true
	return nil
}

// Set begins a lease, or replaces its uploads.
func (t *Table) Set(ctx context.Context, name string, l api.Lease) error {
	t.change(name, func(e *entry) { e.Lease, e.deadline = l, time.Now().Add(silence) })
	b, err := buckets.Open(ctx, t.root)
	if err != nil {
		return err
	}
	data, _ := json.Marshal(l) // a map of strings always has a form
	return storage.WriteAll(ctx, b, filePrefix+name, data)
}

// Connect keeps a lease alive until disconnect is called. A broken connection most likely means that the client's process has ended.
func (t *Table) Connect(name string) (disconnect func(broken bool)) {
	var own *entry
	t.change(name, func(e *entry) { own, e.connections = e, e.connections+1 })
	return func(broken bool) {
		t.mu.Lock()
		defer t.mu.Unlock()
		own.connections--
		if own.deadline = time.Now().Add(silence); broken {
			own.deadline = time.Now().Add(reconnect)
		}
	}
}

// Expect makes sure that the table has a lease which a run names.
func (t *Table) Expect(name string) { t.change(name, func(*entry) {}) }

// End ends a lease at once.
func (t *Table) End(name string) { t.change(name, func(e *entry) { e.ended = true }) }

// Over returns the leases that have ended or expired, by name.
func (t *Table) Over() map[string]api.Lease {
	t.mu.Lock()
	defer t.mu.Unlock()
	over := map[string]api.Lease{}
	for name, e := range t.leases {
		if e.over() {
			over[name] = e.Lease
		}
	}
	return over
}

// Remove forgets a lease that has been cleared up.
func (t *Table) Remove(ctx context.Context, name string) error {
	b, err := buckets.Open(ctx, t.root)
	if err == nil {
		err = b.Delete(ctx, filePrefix+name)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if e := t.leases[name]; err == nil && e != nil && e.over() { // else its client has just come back
		delete(t.leases, name)
	}
	return err
}

// Receive holds a folder while one of its files arrives. That also protects clients without a lease.
func (t *Table) Receive(folder string) (done func()) {
	add := func(n int) {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.sending[folder] += n; t.sending[folder] == 0 {
			delete(t.sending, folder)
		}
	}
	add(1)
	return func() { add(-1) }
}

// Receiving reports whether a file of a folder is arriving.
func (t *Table) Receiving(folder string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sending[folder] > 0
}

// Held returns the folders that clients are sending or using.
func (t *Table) Held(ctx context.Context) ([]string, error) {
	if err := t.Load(ctx); err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	held := slices.Collect(maps.Keys(t.sending))
	for _, e := range t.leases {
		if !e.over() {
			held = slices.AppendSeq(held, maps.Keys(e.Uploads))
		}
	}
	return held, nil
}
