// Package bufpool recycles the buffers of a link's messages.
package bufpool

import (
	"slices"
	"sync"
)

// Pool never holds more slices than were in use at one time. Its methods are safe for concurrent use.
type Pool struct {
	mu          sync.Mutex
	free        [][]byte
	inUse, most int
	closed      bool
}

// Take is n bytes of any content: the newest in the pool with room for them and not much more, or new ones.
func (s *Pool) Take(n int) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inUse++
	s.most = max(s.most, s.inUse)
	for i, m := range slices.Backward(s.free) {
		if cap(m) >= n && cap(m) <= 4*n+1024 {
			s.free = slices.Delete(s.free, i, i+1)
			return m[:n]
		}
	}
	return make([]byte, n, n+n/8) // packed messages vary in length
}

// Put takes back what Take has given. A full pool lets go of its oldest slice, whose size may no longer be needed.
func (s *Pool) Put(m []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inUse--
	if s.closed {
		return
	}
	if s.free = append(s.free, m); len(s.free)+max(s.inUse, 0) > s.most {
		s.free = slices.Delete(s.free, 0, 1)
	}
}

// Close lets go of all, and of what comes later.
func (s *Pool) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed, s.free = true, nil
}
