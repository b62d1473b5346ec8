package dataset

import "sync"

// readahead remembers which images came along with others, so that none does so twice, and whether they were still there when
// they were wanted. A cache on disk that is too small for a worker's part of the dataset, or cannot be written, loses them: then
// to let more come along would fetch many times what is needed. It is safe for concurrent use.
type readahead struct {
	mu     sync.Mutex
	loaded map[int][]uint64 // by shard: a bit for each image that was fetched
	along  int              // images that came along
	lost   int              // of these that were gone when they were wanted
}

// Losses that are not taken as a sign: some, and a share, for what others may have pushed out of a cache that is shared.
const (
	someLosses = 8
	lossShare  = 4096
)

// welcome reports whether images may come along.
func (c *readahead) welcome() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost <= someLosses+c.along/lossShare
}

// has reports whether an image was fetched before.
func (c *readahead) has(shard, image int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bit(shard, image)
}

func (c *readahead) bit(shard, image int) bool {
	bits := c.loaded[shard]
	return image/64 < len(bits) && bits[image/64]>>(image%64)&1 == 1
}

// fetched notes an image that was fetched, alongside others or because it was wanted. One that is wanted and has come before is
// a loss.
func (c *readahead) fetched(shard, image int, wanted bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case !wanted:
		c.along++
	case c.bit(shard, image):
		c.lost++
	}
	if c.loaded == nil {
		c.loaded = map[int][]uint64{}
	}
	bits := c.loaded[shard]
	for len(bits) <= image/64 {
		bits = append(bits, 0)
	}
	bits[image/64] |= 1 << (image % 64)
	c.loaded[shard] = bits
}

// refused notes that images which came along could not be stored.
func (c *readahead) refused() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lost += someLosses
}
