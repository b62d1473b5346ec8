// Package sleep is a sleep that a context can cancel.
package sleep

import (
	"context"
	"time"
)

// For returns after d, or with its cause when ctx ends.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
