package model

import (
	"slices"
	"sync"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/task"
)

// MapCache keeps one network's maps by shareKey, for as long as it has room. It is safe for concurrent use, and nil keeps nothing.
type MapCache struct {
	mu    sync.Mutex
	maps  map[uint64]task.Map
	room  int              // values
	count func(found bool) // is told of each look-up
}

// NewMapCache returns a cache with room for some values. It tells count of each look-up.
func NewMapCache(room int, count func(found bool)) *MapCache {
	return &MapCache{maps: map[uint64]task.Map{}, room: room, count: count}
}

// All returns the maps by their keys. The cache must no longer be in use.
func (c *MapCache) All() map[uint64]task.Map { return c.maps }

// KeepMaps lets a Dense model take its maps from a cache, and add to that. nil ends this.
func (m *Model) KeepMaps(c *MapCache) { m.maps = c }

// get returns a copy of a map, or nil.
func (c *MapCache) get(key uint64) *task.Map {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	m, found := c.maps[key]
	if c.count(found); !found {
		return nil
	}
	m.Values = slices.Clone(m.Values)
	return &m
}

// Put keeps a copy of a map, and reports whether there was room.
func (c *MapCache) Put(key uint64, m task.Map) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(m.Values) > c.room {
		return false
	}
	m.Values = slices.Clone(m.Values)
	c.maps[key], c.room = m, c.room-len(m.Values)
	return true
}

// ShareKey names an image in a store.
func ShareKey(sum string, by augment.Decoding) uint64 { return dataset.Key(sum) + uint64(by) }
