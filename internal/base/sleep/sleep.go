// Package sleep is a sleep that a context can cancel.
package sleep

import (
	"context"
	"time"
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
