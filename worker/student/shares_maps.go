package student

import (
	"context"
	"errors"
	"slices"
	"sync"

	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/learn/stored"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/storage/safetensors"
	"pupil/worker/train"
)

// This file lets an evaluation compute a dense student's map of an image only once, on any of the run's workers.

// keptValues bounds the maps that an evaluation keeps. That is enough for a thousand images with boxes of a few classes.
const keptValues = 16 << 20

// mapCache keeps one network's maps by shareKey, for as long as it has room. It is safe for concurrent use, and nil keeps nothing.
type mapCache struct {
	mu     sync.Mutex
	maps   map[uint64]task.Map
	room   int     // values
	shares *Shares // counts the look-ups; may be nil
}

// get returns a copy of a map, or nil.
func (c *mapCache) get(key uint64) *task.Map {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	m, found := c.maps[key]
	if c.shares.count(found); !found {
		return nil
	}
	m.Values = slices.Clone(m.Values)
	return &m
}

// put keeps a copy of a map, and reports whether there was room.
func (c *mapCache) put(key uint64, m task.Map) bool {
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

// mapsFolder holds a student's maps, in one table for each worker.
func (s *Shares) mapsFolder(network *nn.Network, weights *graph.State) (storage.Bucket, error) {
	network, weights, err := train.Saved(network, weights)
	if err != nil {
		return nil, err
	}
	digest, err := safetensors.Digest(network.Export(weights))
	return storage.Prefix(s.Bucket, "maps-"+digest), err
}

// computeMaps stores the maps of some lanes' held-out images, as far as these lanes' part of keptValues goes.
func (e *evaluation) computeMaps(ctx context.Context, weights *graph.State, lanes []int) error {
	m, err := NewModel(e.job.Student, weights, e.job.StudentConfig)
	if err != nil {
		return err
	}
	own, full := &mapCache{maps: map[uint64]task.Map{}, room: keptValues / e.job.Spec.Lanes * len(lanes)}, errors.New("the share is full")
	for _, d := range []*dataset.Dataset{e.test, e.validation} {
		if d == nil {
			continue
		}
		numbers, err := d.Spread(ctx, 0)
		if err != nil {
			return err
		}
		c := StreamConfig{Dense: true, SkipBroken: true, Threads: e.Threads}
		err = m.Stream(ctx, images.FromNumbers(d, e.ofLanes(numbers, lanes)), c, func(r Result) error {
			if r.Broken == nil && !own.put(shareKey(r.Sum, d.Decoding()), *r.Dense) {
				return full
			}
			return nil
		})
		if err != nil && !errors.Is(err, full) {
			return err
		}
	}
	folder, err := e.Shares.mapsFolder(m.Network, weights)
	if err != nil {
		return err
	}
	return stored.WriteTable(ctx, folder, own.maps)
}

// mapsOf returns a cache with the maps that the workers have computed for a student. s may be nil. What cannot be read counts as missing.
func (s *Shares) mapsOf(ctx context.Context, m *Model) *mapCache {
	const largest = 10 * keptValues // bytes
	c := &mapCache{maps: map[uint64]task.Map{}, room: keptValues, shares: s}
	if s == nil {
		return c
	}
	if folder, err := s.mapsFolder(m.Network, m.State); err == nil {
		for key, found := range stored.ReadTables[task.Map](ctx, folder, largest) {
			c.put(key, found)
		}
	}
	return c
}
