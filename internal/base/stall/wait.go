package stall

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"

	"pupil/internal/base/sleep"
)

// ErrBusy marks a response whose status is Busy.
var ErrBusy = errors.New("busy")

// Busy reports whether a status says that a server, or the proxy before it, cannot serve a request now.
func Busy(status int) bool {
	switch status {
	case http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout, http.StatusTooManyRequests, http.StatusRequestTimeout:
		return true
	}
	return false
}

// Patience is how long a server is asked again, by the way in which it fails.
type Patience struct {
	Slow   time.Duration // it is busy, or takes the connection and says nothing
	Absent time.Duration // nothing listens at its address, perhaps not yet
	Other  time.Duration // as for an unknown host name
}

// Wait repeats try until that is done or the patience is over, and returns its last error. The silence, which try is to give its Transport, grows while the
// server is slow, so that repeated requests do not swamp it. Wait tells say of the first failure, and then of one in each half minute.
func (p Patience) Wait(ctx context.Context, say func(err error, left time.Duration), try func(ctx context.Context, silence time.Duration) (done bool, err error)) error {
	began, silence := time.Now(), 5*time.Second
	var said time.Time
	var limit time.Duration // a server that has once shown itself keeps the longer one
	for {
		var connected atomic.Bool
		trace := &httptrace.ClientTrace{ConnectDone: func(_, _ string, err error) { connected.CompareAndSwap(false, err == nil) }}
		done, err := try(httptrace.WithClientTrace(ctx, trace), silence)
		limit = max(limit, p.limit(err, connected.Load()))
		waited := time.Since(began)
		if done || waited >= limit || ctx.Err() != nil {
			return err
		}
		if time.Since(said) >= time.Minute/2 {
			said = time.Now()
			say(err, (limit - waited).Round(time.Second))
		}
		if errors.Is(err, Err) {
			silence = min(2*silence, time.Minute/2)
		}
		if ended := sleep.For(ctx, min(max(waited/20, time.Second/5), 2*time.Second)); ended != nil {
			return errors.Join(err, ended)
		}
	}
}

func (p Patience) limit(err error, connected bool) time.Duration {
	name, _ := errors.AsType[*net.DNSError](err)
	network, _ := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, ErrBusy), errors.Is(err, Err) && connected:
		return p.Slow
	case name != nil:
		return p.Other
	case errors.Is(err, Err), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), network != nil && network.Op != "remote error":
		return p.Absent
	}
	return p.Other
}

// Within runs work, whose context ends once none of its HTTP requests has been sent or answered for a while. It suits several small requests through a
// client that would by itself wait longer. The error is then an Err.
func Within(ctx context.Context, silence time.Duration, work func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w := &watchdog{silence: silence, cancel: cancel}
	w.wait(true)
	defer w.wait(false)
	trace := &httptrace.ClientTrace{WroteHeaders: w.move, GotFirstResponseByte: w.move}
	if err := work(httptrace.WithClientTrace(ctx, trace)); err != nil {
		return explain(ctx, err)
	}
	return nil
}
