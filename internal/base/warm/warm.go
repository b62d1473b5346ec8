// Package warm keeps what is slow to load, such as a teacher, from one piece of work to the next.
package warm

import (
	"container/list"
	"sync"
	"time"
)

// Linger is how long a Cache keeps its values once nobody works.
const Linger = 2 * time.Minute

// Cache keeps the values that were used last, within some bytes. It is safe for concurrent use. The zero value is ready, and nil keeps nothing.
type Cache struct {
	mu      sync.Mutex
	limit   int64
	entries list.List // of entry, the least recently used first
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
	c.entries.Init()
}

// Get returns the value of a key, which it loads if the cache lacks it. Callers share the value, and must not change it.
func Get[K comparable, V any](c *Cache, key K, load func() (value V, bytes int64, err error)) (value V, err error) {
	e, found := c.take(key)
	if found {
		value = e.value.(V)
	} else if value, e.bytes, err = load(); err != nil {
		return value, err
	}
	c.put(entry{key, value, e.bytes})
	return value, nil
}

// take removes a key's entry, and returns it.
func (c *Cache) take(key any) (entry, bool) {
	if c == nil {
		return entry{}, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for at := c.entries.Front(); at != nil; at = at.Next() {
		if at.Value.(entry).key == key {
			return c.entries.Remove(at).(entry), true
		}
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
		c.entries.PushBack(e)
		c.trim()
	}
}

func (c *Cache) trim() {
	var used int64
	for at := c.entries.Front(); at != nil; at = at.Next() {
		used += at.Value.(entry).bytes
	}
	for used > max(0, c.limit) {
		used -= c.entries.Remove(c.entries.Front()).(entry).bytes
	}
}
