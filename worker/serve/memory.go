package serve

import (
	"context"
	"fmt"
	"net/http"
	"runtime/debug"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"pupil/augment"
)

// What requests take of the memory, in bytes.
const (
	uploadCost = 3  // for a byte of an upload, which is copied while it is read
	pixelCost  = 12 // for a pixel that is being decoded, at most
)

// memory shares some bytes among the requests: one half is for the images that wait, and the other for those that are being decoded. Its zero value
// has no limit.
type memory struct {
	half    int64
	waiting atomic.Int64
	pixels  *semaphore.Weighted
}

// LimitMemory keeps the requests within so many bytes, besides the networks. Those that do not fit get status 429, and large images take turns.
// It must be called before Run.
func (s *Server) LimitMemory(bytes int64) {
	s.memory.half = max(1, bytes/2)
	s.memory.pixels = semaphore.NewWeighted(s.memory.half)
}

// take counts bytes that a request keeps until it is forgotten. A request that is alone always fits, since it would fare no better later.
func (u *upload) take(bytes int64) error {
	m := &u.server.memory
	u.taken += bytes
	if all := m.waiting.Add(bytes); m.half > 0 && bytes > 0 && all > max(m.half, u.taken) && !u.server.config.Private {
		return &failure{http.StatusTooManyRequests, "busy", "the requests in progress fill the server's memory; try again later, or give the server more memory"}
	}
	return nil
}

// check refuses an image of some format that would not fit even if it were the only one.
func (m *memory) check(name, format string, width, height int) error {
	each := int64(7) // bytes of a pixel with transparency, and of its copy without
	if format == "JPEG" {
		each = 5
	}
	if most := 2 * m.half / each; m.half > 0 && int64(width)*int64(height) > most {
		return &failure{http.StatusRequestEntityTooLarge, "image_too_large", fmt.Sprintf("%s has %d x %d pixels, but the server has memory for only %d; "+
			"send a smaller image, or give the server more memory or fewer --threads", name, width, height, most)}
	}
	return nil
}

// decoding waits until there is room for the pixels of the largest of some images, which keep it until done is called.
func (m *memory) decoding(ctx context.Context, images ...[]byte) (done func(), err error) {
	if m.pixels == nil {
		return func() {}, nil
	}
	var bytes int64
	for _, data := range images {
		_, width, height, _ := augment.Describe(data) // a broken image has no pixels
		bytes = max(bytes, min(m.half, pixelCost*int64(width)*int64(height)))
	}
	if bytes == 0 {
		return func() {}, nil
	}
	if err := m.pixels.Acquire(ctx, bytes); err != nil {
		return nil, fmt.Errorf("wait for memory: %w", err)
	}
	if bytes == m.half { // it may need more than that, so the garbage of the last one must go first
		debug.FreeOSMemory()
	}
	return func() { m.pixels.Release(bytes) }, nil
}
