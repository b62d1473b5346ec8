package hub

import (
	"context"
	"errors"
	"fmt"
	"time"

	"pupil/internal/base/sleep"
)

const (
	attempts    = 4                // in a row without progress
	longestWait = 30 * time.Second // for a rate limit to end
)

// Need says how much a caller needs the hub's answer, and so which failures are worth another attempt.
type Need int

// The needs, from the most patient to the least.
const (
	Required Need = iota // retries every failure that may pass
	Optional             // a default model: gives up on a silent hub
	Guessed              // a name that may be a misspelt path: waits only for a rate limit
	cached               // the cache can answer instead: one brief attempt
)

func (n Need) retries(e *Error) bool {
	return e.retry && e.wait <= longestWait && (n == Required || n == Optional && !e.silent || n == Guessed && errors.Is(e, ErrRateLimited))
}

// timeout is the time allowed for one answer.
func (c *Client) timeout(n Need) time.Duration {
	if n == cached {
		return min(c.Timeout, c.Brief)
	}
	return c.Timeout
}

// within bounds a request.
func within(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, d, fmt.Errorf("no response for %v", d))
}

// retry repeats an attempt while that can help, with growing pauses. An attempt that gets further resets the count.
func (c *Client) retry(ctx context.Context, need Need, attempt func() (further bool, err error)) error {
	for failed := 0; ; {
		further, err := attempt()
		if err != nil && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		failed++
		if further {
			failed = 0
		}
		e, ok := errors.AsType[*Error](err)
		if !ok || !need.retries(e) || failed >= attempts {
			return err
		}
		if failed > 0 {
			if err := sleep.For(ctx, max(e.wait, c.Pause<<(failed-1))); err != nil {
				return err
			}
		}
	}
}

// prolonging is a writer that starts a timer afresh with each write.
type prolonging struct {
	timer *time.Timer
	by    time.Duration
}

func (p prolonging) Write(data []byte) (int, error) {
	p.timer.Reset(p.by)
	return len(data), nil
}
