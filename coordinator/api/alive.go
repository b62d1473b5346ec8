package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"pupil/internal/base/sleep"
)

// This file tells a coordinator that is slow from one that is gone.

// answerTime is how long a coordinator may take to say that it lives: a process that is stopped, or a host that is cut off, takes connections and says
// nothing.
const answerTime = 3 * time.Second

// errSilent says that a coordinator was not asked, for it does not answer.
var errSilent = errors.New("it does not answer")

// ping makes sure that a coordinator answers at all, so that the next one can be asked instead.
func (c *Client) ping(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, answerTime, fmt.Errorf("no data for %s", answerTime))
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address+"/healthz", nil)
	if err != nil {
		return err
	}
	answer, err := c.http.Do(r)
	if err != nil {
		return fmt.Errorf("%w: %w", errSilent, err)
	}
	_, _ = io.Copy(io.Discard, io.LimitReader(answer.Body, 1<<16)) // the connection is used again
	return answer.Body.Close()
}

// whileAlive returns a context that ends when a coordinator no longer answers. A request may take any time while it does, since some wait for the storage
// or for a run. The caller must call end.
func (c *Client) whileAlive(ctx context.Context, address string) (_ context.Context, end func()) {
	const most = 3 // pings that fail in a row
	ctx, cancel := context.WithCancelCause(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for failed := 0; sleep.For(ctx, answerTime) == nil; {
			if failed++; c.ping(ctx, address) == nil {
				failed = 0
			} else if failed == most {
				cancel(errors.New("it has stopped answering"))
			}
		}
	}()
	return ctx, func() { cancel(nil); <-ended }
}

// ending is a body whose Close also ends its request's context.
type ending struct {
	io.ReadCloser
	end func()
}

func (e ending) Close() error {
	defer e.end()
	return e.ReadCloser.Close()
}

// buffer reads the body of a response into memory, so that one that breaks off can be asked for again.
func buffer(r *http.Response) error {
	defer r.Body.Close()
	data, err := io.ReadAll(r.Body)
	if err != nil {
		return fmt.Errorf("read the coordinator's response: %w", err)
	}
	r.Body = io.NopCloser(bytes.NewReader(data))
	return nil
}
