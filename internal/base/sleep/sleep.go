// Package sleep has a sleep that a context can cancel, and the pauses between repeated attempts.
package sleep

import (
	"context"
	"time"

	"github.com/cenkalti/backoff/v7"
)

// For sleeps for d. If ctx ends first, it returns the cause.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Doubling returns pauses that double from first to most.
func Doubling(first, most time.Duration) backoff.BackOff {
	return &backoff.ExponentialBackOff{InitialInterval: first, Multiplier: 2, MaxInterval: most}
}
