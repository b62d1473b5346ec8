package observe

import (
	"context"
	"errors"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/data/dataset"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/location"
)

// patience is how long a storage may fail to answer before that is an outage.
const patience = 5 * time.Second

// silence is a storage that was asked and has not answered yet. The zero value is none.
type silence struct {
	what  string
	since time.Time
	err   error // of the first request that failed
}

// Outage implements agent.Observer.
func (o *Observer) Outage() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.current == nil {
		return ""
	}
	s := o.current.silent
	switch {
	case s.what == "" || time.Since(s.since) < patience:
		return ""
	case s.err != nil:
		return s.what + " does not answer: " + s.err.Error()
	}
	return s.what + " does not answer"
}

// probes asks for a file of the current run's storage, and one of its data, until ctx ends. Requests of the run itself would not do: caches hide an
// outage until the next checkpoint, and retries hide it until they fail.
func (o *Observer) probes(ctx context.Context) {
	b := &bucketSet{open: o.open}
	for sleep.For(ctx, interval) == nil {
		o.mu.Lock()
		r, data := o.current, ""
		if r != nil && r.active == 0 {
			r.silent, r = silence{}, nil
		} else if r != nil {
			data = r.data
		}
		o.mu.Unlock()
		if r != nil && o.probe(ctx, b, r, "the storage ", r.storage, wire.RecordName) {
			o.probe(ctx, b, r, "the dataset ", data, dataset.ManifestKey)
		}
	}
}

// probe reports whether a storage answers. That it lacks the key is an answer.
func (o *Observer) probe(ctx context.Context, b *bucketSet, r *run, kind, url, key string) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	what := kind + location.Redact(url)
	o.mu.Lock()
	if r.silent.what == "" {
		r.silent = silence{what: what, since: time.Now()}
	}
	o.mu.Unlock()
	_, err := b.reach(ctx, url, key)
	answered := err == nil || errors.Is(err, storage.ErrNotFound)
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case r.silent.what != what:
	case answered:
		r.silent = silence{}
	case r.silent.err == nil && ctx.Err() == nil:
		r.silent.err = err
	}
	return answered
}
