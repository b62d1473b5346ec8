package observe

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"pupil/internal/job"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

const (
	interval    = 3 * time.Second  // between writes of the log, and between probes
	requestTime = 30 * time.Second // for one of them
	lastTime    = 3 * time.Second  // for the last write, when the worker exits
)

// Observer implements agent.Observer.
type Observer struct {
	worker string
	base   *slog.Logger
	open   func(ctx context.Context, url string) (storage.Bucket, error)

	mu      sync.Mutex
	current *run   // the newest; nil: none yet
	earlier []*run // whose logs get one more write
}

// run is the worker's time with one run. Observer.mu guards what changes.
type run struct {
	name, storage, data string
	submitted           int64

	active int // parts and shards under way
	log    journal
	silent silence
}

// Start returns an Observer, and the function that ends it after a last write.
func Start(worker string, logger *slog.Logger) (o *Observer, stop func()) {
	return start(worker, logger, buckets.Open)
}

func start(worker string, logger *slog.Logger, open func(context.Context, string) (storage.Bucket, error)) (*Observer, func()) {
	o := &Observer{worker: worker, base: logger, open: open}
	ctx, cancel := context.WithCancel(context.Background())
	probing, endProbes := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		var both sync.WaitGroup
		both.Go(func() { o.probes(probing) })
		o.writes(ctx, probing.Done())
		both.Wait()
	}()
	return o, func() {
		defer cancel()
		endProbes()
		select {
		case <-done:
		case <-time.After(lastTime): // a folder whose server is away ignores contexts
		}
	}
}

// Begin implements agent.Observer.
func (o *Observer) Begin(name, url string, submitted int64, spec *job.Spec) (end func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	r := o.current
	if r == nil || r.name != name || r.storage != url || r.submitted != submitted {
		if r != nil {
			o.earlier = append(o.earlier, r)
		}
		r = &run{name: name, storage: url, submitted: submitted, log: journal{worker: o.worker, began: time.Now().UnixMilli()}}
		o.current = r
	}
	r.data = spec.Dataset.Train
	r.active++
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		r.active--
	}
}

// bucketSet opens remote buckets once. Local ones are opened each time, since a mount may have come to stand for them.
type bucketSet struct {
	open func(context.Context, string) (storage.Bucket, error)
	kept map[string]storage.Bucket
}

// reach opens a bucket, and makes sure that it has a key.
func (c *bucketSet) reach(ctx context.Context, url, key string) (b storage.Bucket, err error) {
	const most = 4
	if b = c.kept[url]; b == nil {
		if b, err = c.open(ctx, url); err != nil {
			return nil, err
		}
		if c.kept == nil || len(c.kept) >= most {
			c.kept = map[string]storage.Bucket{}
		}
		if !location.Local(url) {
			c.kept[url] = b
		}
	}
	r, err := b.Get(ctx, key, 0, 0)
	if err != nil {
		return nil, err
	}
	return b, r.Close()
}
