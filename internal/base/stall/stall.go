// Package stall gives up HTTP requests that make no progress, however long the others take.
package stall

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"time"
)

// Err is the reason for the end of such a request. Test for it with errors.Is.
var Err = errors.New("no data")

// Transport is a RoundTripper whose requests fail once no byte has moved in either direction for a while. The time between two reads of a response does not
// count, since its reader may pause.
type Transport struct {
	Base    http.RoundTripper
	Silence time.Duration
}

// RoundTrip implements http.RoundTripper.
func (t Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	w := &watchdog{silence: t.Silence, cancel: cancel}
	w.wait(true)
	r = r.WithContext(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: w.use}))
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = sending{r.Body, w}
	}
	answer, err := t.Base.RoundTrip(r)
	if w.wait(false); err != nil {
		defer cancel(nil)
		return nil, explain(ctx, err)
	}
	answer.Body = receiving{answer.Body, w, func(err error) error { return explain(ctx, err) }}
	return answer, nil
}

func explain(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); errors.Is(cause, Err) {
		return cause
	}
	return err
}

// watchdog cancels one request.
type watchdog struct {
	silence time.Duration
	cancel  context.CancelCauseFunc

	mu      sync.Mutex
	timer   *time.Timer
	waiting bool      // for the other side
	moved   time.Time // when a byte last did
	conn    net.Conn  // nil: there is none yet
	queued  int       // the bytes that the system had yet to deliver at the last look
}

// looks is how often the watchdog looks at a connection during its silence.
const looks = 4

func (w *watchdog) use(c httptrace.GotConnInfo) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conn = c.Conn
}

// wait starts or stops the clock.
func (w *watchdog) wait(waiting bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch w.waiting, w.moved = waiting, time.Now(); {
	case w.timer == nil:
		w.timer = time.AfterFunc(w.silence/looks, w.look)
	case waiting:
		w.timer.Reset(w.silence / looks)
	default:
		w.timer.Stop()
	}
}

func (w *watchdog) move() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.moved = time.Now()
}

// look also counts the bytes that leave the system's buffer. That holds megabytes, which a slow line needs minutes for.
func (w *watchdog) look() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.waiting {
		return
	}
	queued := unsent(w.conn)
	if queued < w.queued {
		w.moved = time.Now()
	}
	if w.queued = queued; time.Since(w.moved) >= w.silence {
		w.cancel(fmt.Errorf("%w for %s", Err, w.silence))
		return
	}
	w.timer.Reset(w.silence / looks)
}

type sending struct {
	io.ReadCloser
	dog *watchdog
}

func (s sending) Read(p []byte) (int, error) {
	defer s.dog.move()
	return s.ReadCloser.Read(p)
}

type receiving struct {
	body    io.ReadCloser
	dog     *watchdog
	explain func(error) error
}

func (r receiving) Read(p []byte) (int, error) {
	r.dog.wait(true)
	defer r.dog.wait(false)
	n, err := r.body.Read(p)
	if err != nil && err != io.EOF {
		err = r.explain(err)
	}
	return n, err
}

func (r receiving) Close() error {
	defer r.dog.cancel(nil)
	return r.body.Close()
}
