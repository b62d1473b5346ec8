// Package warm keeps what is slow to load, such as a teacher, from one piece of work to the next.
package warm

import (
	"slices"
	"sync"
	"time"
)

// Linger is how long a Cache keeps its values once nobody works.
const Linger = 2 * time.Minute

// Cache keeps the values that were used last, within some bytes. It is safe for concurrent use. The zero value is ready, and nil keeps nothing.
type Cache struct {
	mu      sync.Mutex
	limit   int64
	entries []entry // the least recently used first
	holders int
	idle    *time.Timer
}

type entry struct {
	key, value any
	bytes      int64
}

// Hold lets the cache keep so many bytes until release is called, and for Linger after that.
func (c *Cache) Hold(limit int64) (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle != nil {
		c.idle.Stop()
	}
	c.holders, c.limit = c.holders+1, limit
	c.trim()
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.holders--; c.holders == 0 {
			c.idle = time.AfterFunc(Linger, c.Clear)
		}
	}
}

// Clear drops all values.
func (c *Cache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries = nil
}

// Get returns the value of a key, which it loads if the cache lacks it. Callers share the value, and must not change it.
func Get[K comparable, V any](c *Cache, key K, load func() (value V, bytes int64, err error)) (value V, err error) {
	e, found := c.find(key)
	if found {
		value = e.value.(V)
	} else if value, e.bytes, err = load(); err != nil {
		return value, err
	}
	c.put(entry{key, value, e.bytes})
	return value, nil
}

func (c *Cache) find(key any) (entry, bool) {
	if c == nil {
		return entry{}, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.entries, func(e entry) bool { return e.key == key }); i >= 0 {
		return c.entries[i], true
	}
	return entry{}, false
}

func (c *Cache) put(e entry) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.holders > 0 && e.bytes <= c.limit {
		c.entries = append(slices.DeleteFunc(c.entries, func(old entry) bool { return old.key == e.key }), e)
		c.trim()
	}
}

func (c *Cache) trim() {
	room := c.limit
	for i, e := range slices.Backward(c.entries) {
		if room -= e.bytes; room < 0 {
			c.entries = slices.Delete(c.entries, 0, i+1)
			return
		}
	}
}
