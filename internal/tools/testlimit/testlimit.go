// Package testlimit bounds how long a test waits. A test that hangs then fails by itself, and says what it was waiting for:
//
//	ctx := testlimit.For(t, "the run to end")
//	select {
//	case <-ended:
//	case <-ctx.Done():
//		t.Fatal(context.Cause(ctx))
//	}
package testlimit

import (
	"context"
	"fmt"
	"testing"
	"time"
)

// Wait is how long a test waits for one thing. On a machine with several times as much to do as it has cores, what takes a second
// otherwise takes a few.
const Wait = 55 * time.Second

// For returns a context that ends after Wait, or with the test. Its cause then names what was waited for.
func For(t testing.TB, what string) context.Context {
	ctx, cancel := context.WithTimeoutCause(t.Context(), Wait, fmt.Errorf("waited %s for %s", Wait, what))
	t.Cleanup(cancel)
	return ctx
}

// Until waits for a condition that no channel announces.
func Until(t testing.TB, what string, ok func() bool) {
	t.Helper()
	for limit, ticks := For(t, what), time.Tick(10*time.Millisecond); !ok(); {
		select {
		case <-ticks:
		case <-limit.Done():
			t.Fatal(context.Cause(limit))
		}
	}
}

// Receive returns what comes over a channel, or fails the test. A channel that is closed gives its zero value.
func Receive[T any](t testing.TB, from <-chan T, what string) (v T) {
	t.Helper()
	ctx := For(t, what)
	select {
	case v = <-from:
	case <-ctx.Done():
		t.Fatal(context.Cause(ctx))
	}
	return v
}
