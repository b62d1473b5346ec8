// Package parallel runs the iterations of a loop on several goroutines.
package parallel

import (
	"context"
	"sync"
	"sync/atomic"
)

// For calls work for each index below n, and waits for all calls. With fewer than two threads, the calls are in order.
func For(n, threads int, work func(i int)) {
	var taken atomic.Int64
	drain := func() {
		for i := int(taken.Add(1)) - 1; i < n; i = int(taken.Add(1)) - 1 {
			work(i)
		}
	}
	var others sync.WaitGroup
	for range min(threads, n) - 1 {
		others.Go(drain)
	}
	drain()
	others.Wait()
}

// ForContext is like For, but skips the remaining calls once ctx is done, and returns its error.
func ForContext(ctx context.Context, n, threads int, work func(i int)) error {
	For(n, threads, func(i int) {
		if ctx.Err() == nil {
			work(i)
		}
	})
	return ctx.Err()
}
