package train

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"pupil/allreduce"
)

// exchange is where the lanes' parts of one step meet: each vector is summed over the lanes of this worker, and as soon
// as the last lane has given its part, over all workers. The step may continue in another generation: then what the lanes
// have given stays, and is summed again over the workers that are there.
type exchange struct {
	layout    *layout
	scales    Scales
	exponents []int // by tensor; known to all workers before the step
	buckets   []bucketSum
	overlap   overlap
	trace     Trace // of the step; nil: none

	mu      sync.Mutex
	calls   []*vector[int64] // of the loss, in the order of its calls
	attempt *attempt         // nil between two generations
}

// bucketSum is a bucket's: its values, then a count of saturated values for each tensor. One of the two is there.
type bucketSum struct {
	wide  *vector[int32]
	short *vector[int16]
}

// attempt is a generation's try at a step.
type attempt struct {
	reducer Reducer
	step    uint64 // of the ring
	lanes   int    // whose parts are due from this worker
	alone   bool   // the ring has no other worker, so it changes no vector
	group   *taskGroup
}

type number interface{ int16 | int32 | int64 }

// vector is one of the step's sums.
type vector[T number] struct {
	mu       sync.Mutex
	mine     []T      // sum over the lanes that have given
	stripes  []stripe // of mine, in a bucket
	given    int      // lanes
	launched *attempt // that sums it over all workers
	total    []T      // over all lanes of the job: mine or sent
	sent     []T      // the copy of mine that a ring sums in place
	known    bool
	ready    chan struct{} // closed when total is known
}

func newVector[T number](n, stripes int) *vector[T] {
	return &vector[T]{mine: make([]T, n), stripes: make([]stripe, stripes), ready: make(chan struct{})}
}

// reset forgets the step before. No call may be under way.
func (v *vector[T]) reset() {
	clear(v.stripes)
	v.given, v.launched = 0, nil
	if v.known {
		v.known, v.ready = false, make(chan struct{})
	}
}

func newExchange(l *layout, s Scales) *exchange {
	e := &exchange{layout: l, scales: s}
	for _, b := range l.buckets {
		if e.short(b) {
			e.buckets = append(e.buckets, bucketSum{short: newVector[int16](b.length(), b.stripes()+1)})
		} else {
			e.buckets = append(e.buckets, bucketSum{wide: newVector[int32](b.length(), b.stripes()+1)})
		}
	}
	return e
}

// short says whether a bucket's sums have 16 bits.
func (e *exchange) short(b bucket) bool {
	return !b.statistics && e.scales.Gradients.Format() == allreduce.Fixed16
}

// limit is the largest magnitude of a lane's integer in a bucket, so that the sum over the job's lanes fits.
func (e *exchange) limit(b bucket) int32 {
	if b.statistics {
		return e.scales.Statistics.Limit()
	}
	return e.scales.Gradients.Limit()
}

// begin forgets the step before. No call may be under way.
func (e *exchange) begin(exponents []int) {
	e.exponents, e.calls = e.withRemainders(exponents), nil
	for _, s := range e.buckets {
		if s.short != nil {
			s.short.reset()
		} else {
			s.wide.reset()
		}
	}
}

// enter sums in a generation what is there already, and what comes.
func (e *exchange) enter(a *attempt) {
	e.mu.Lock()
	e.attempt = a
	calls := slices.Clone(e.calls)
	e.mu.Unlock()
	for b := range e.buckets {
		e.count(b, 0)
	}
	for c, v := range calls {
		v.mu.Lock()
		e.launchCall(c, v)
		v.mu.Unlock()
	}
}

// leave ends the attempt, and returns when nothing of it is under way.
func (e *exchange) leave() error {
	e.mu.Lock()
	a := e.attempt
	e.attempt = nil
	e.mu.Unlock()
	return a.group.wait()
}

// give adds a lane's part of a bucket.
func (e *exchange) give(b int, l *lane) (err error) {
	if s, spec := e.buckets[b], e.layout.buckets[b]; s.short != nil {
		err = e.toShort(spec, l).accumulate(s.short, e.layout, spec, l)
	} else {
		err = e.toWide(spec, l).accumulate(s.wide, e.layout, spec, l)
	}
	if err == nil {
		e.count(b, 1)
	}
	return err
}

// giveNothing takes part in all buckets for a worker without lanes.
func (e *exchange) giveNothing() {
	for b, s := range e.buckets {
		if s.short != nil {
			clear(s.short.mine)
		} else {
			clear(s.wide.mine)
		}
		e.count(b, 1)
	}
}

// count notes that some more lanes have given their part of a bucket.
func (e *exchange) count(b, lanes int) {
	if v := e.buckets[b].short; v != nil {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.given += lanes
		launch(e, v, func(ctx context.Context, a *attempt, x []int16) error {
			defer e.overlap.begin()()
			defer e.span(spanReduce, b, 2*len(x))()
			return named(b, a.reducer.ReduceInt16(ctx, a.step, uint32(b), x))
		})
		return
	}
	v := e.buckets[b].wide
	v.mu.Lock()
	defer v.mu.Unlock()
	v.given += lanes
	launch(e, v, func(ctx context.Context, a *attempt, x []int32) error {
		defer e.overlap.begin()()
		defer e.span(spanReduce, b, 4*len(x))()
		return named(b, a.reducer.ReduceInt32(ctx, a.step, uint32(b), x))
	})
}

func named(bucket int, err error) error {
	if err != nil {
		return fmt.Errorf("all-reduce of bucket %d: %w", bucket, err)
	}
	return nil
}

// sum replaces x by the sum of the loss's call over all lanes of the job. It blocks until every lane has come, also
// from one generation to the next.
func (e *exchange) sum(ctx context.Context, call int, x []int64) error {
	v := e.call(call, len(x))
	v.mu.Lock()
	if len(v.mine) != len(x) {
		v.mu.Unlock()
		return fmt.Errorf("lanes bring vectors of %d and %d elements to the same sum", len(v.mine), len(x))
	}
	for i, k := range x {
		v.mine[i] += k
	}
	v.given++
	e.launchCall(call, v)
	v.mu.Unlock()
	select {
	case <-v.ready:
		copy(x, v.total)
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (e *exchange) call(call, n int) *vector[int64] {
	e.mu.Lock()
	defer e.mu.Unlock()
	for len(e.calls) <= call {
		e.calls = append(e.calls, newVector[int64](n, 0))
	}
	return e.calls[call]
}

func (e *exchange) launchCall(call int, v *vector[int64]) {
	launch(e, v, func(ctx context.Context, a *attempt, x []int64) error {
		defer e.span(spanSum, -1, 8*len(x))()
		return a.reducer.ReduceInt64(ctx, a.step, bucketLoss+uint32(call), x)
	})
}

// launch sums a vector over all workers once its last lane has given. The caller holds v.mu.
func launch[T number](e *exchange, v *vector[T], reduce func(ctx context.Context, a *attempt, x []T) error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	a := e.attempt
	if a == nil || v.launched == a || v.given < a.lanes {
		return
	}
	v.launched = a
	a.group.run(func(ctx context.Context) error {
		x := v.mine
		switch {
		case v.known: // since an earlier generation; the lanes may still read it
			x = slices.Clone(v.mine)
		case !a.alone:
			v.sent = append(v.sent[:0], v.mine...)
			x = v.sent
		}
		if err := reduce(ctx, a, x); err != nil {
			return err
		}
		if v.known {
			return v.compare(x)
		}
		v.total, v.known = x, true
		close(v.ready)
		return nil
	})
}

// compare holds a sum to the one of an earlier generation: the same lanes have given the same.
func (v *vector[T]) compare(x []T) error {
	if !slices.Equal(v.total, x) {
		return fmt.Errorf("%w: a sum of the step differs from that of the generation before", allreduce.ErrMismatch)
	}
	return nil
}
