package chaos

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"pupil/internal/base/plural"
	"pupil/internal/job/wire"
)

// Look is the work of a teacher that looks at the images before the first step, in the run with faults.
type Look struct {
	Images   int `json:"images"`
	Shard    int `json:"shard"`    // images in one
	Repeated int `json:"repeated"` // images that were computed again, as far as the workers lived to report it
	Faults   int `json:"faults"`   // that were made before the first step
	Allowed  int `json:"allowed"`  // repeated images: a shard for each worker that these may have struck
}

// shardTracker notes what workers report of their shards.
type shardTracker struct {
	mu       sync.Mutex
	images   int
	computed map[uint64]int // images computed in each assignment of a shard, by wire.Looking.Turn
	begun    chan struct{}  // closed at the first report
}

func newShardTracker() *shardTracker {
	return &shardTracker{computed: map[uint64]int{}, begun: make(chan struct{})}
}

func (l *shardTracker) take(m wire.Looking) {
	if m.Turn == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.computed) == 0 {
		close(l.begun)
	}
	l.images, l.computed[m.Turn] = max(l.images, m.Images), max(l.computed[m.Turn], m.Computed)
}

// await waits until the look has begun, or ctx ends.
func (l *shardTracker) await(ctx context.Context) error {
	select {
	case <-l.begun:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// report is nil if there was no look. Workers is how many the run began with.
func (l *shardTracker) report(made []Injected, workers int) *Look {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.computed) == 0 {
		return nil
	}
	r, computed := &Look{Images: l.images, Shard: wire.ShardSize(l.images)}, 0
	for _, n := range l.computed {
		computed += n
	}
	r.Repeated = max(0, computed-l.images)
	for _, i := range made {
		if i.Step > 0 || i.Skipped != "" {
			continue
		}
		switch r.Faults++; {
		case i.fault.Do == Join:
			workers++
		case i.fault.Whom != allWorkers && strings.HasPrefix(i.fault.Whom, anyWorker):
			r.Allowed += r.Shard
		default:
			r.Allowed += workers * r.Shard
		}
	}
	return r
}

func (l *Look) String() string {
	return fmt.Sprintf("%d of %s computed again after %s; %d are allowed", l.Repeated, plural.Count(l.Images, "image"), plural.Count(l.Faults, "fault"), l.Allowed)
}
