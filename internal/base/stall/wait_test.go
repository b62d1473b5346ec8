package stall_test

import (
	"context"
	"errors"
	"net"
	"net/http/httptrace"
	"testing"
	"testing/synctest"
	"time"

	"pupil/internal/base/stall"
)

// The server would answer after some time on a simulated clock.
func TestWaitTellsSlowFromWrong(t *testing.T) {
	refused := &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	for name, c := range map[string]struct {
		err              error
		after            time.Duration
		connects, waited bool
	}{
		"stopped":           {stall.Err, 30 * time.Minute, true, true},
		"stopped for ever":  {stall.Err, 2 * time.Hour, true, false},
		"busy":              {stall.ErrBusy, 30 * time.Minute, true, true},
		"late":              {refused, 4 * time.Minute, false, true},
		"a wrong port":      {refused, 6 * time.Minute, false, false},
		"behind a firewall": {stall.Err, 6 * time.Minute, false, false},
		"a wrong name":      {&net.OpError{Op: "dial", Err: &net.DNSError{IsNotFound: true}}, time.Minute, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, said := time.Now(), 0
			p := stall.Patience{Slow: time.Hour, Absent: 5 * time.Minute, Other: 30 * time.Second}
			err := p.Wait(t.Context(), func(error, time.Duration) { said++ }, func(ctx context.Context, _ time.Duration) (bool, error) {
				if time.Since(began) > c.after {
					return true, nil
				}
				if c.connects {
					httptrace.ContextClientTrace(ctx).ConnectDone("tcp", "", nil)
				}
				return false, c.err
			})
			if (err == nil) != c.waited || said == 0 {
				t.Errorf("%s: %v, after %d messages", name, err, said)
			}
		})
	}
}

func TestWithinCountsFromTheLastAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := 0
		err := stall.Within(t.Context(), 3*time.Second, func(ctx context.Context) error {
			for ; answers < 5 && ctx.Err() == nil; answers++ {
				time.Sleep(2 * time.Second)
				httptrace.ContextClientTrace(ctx).GotFirstResponseByte()
			}
			<-ctx.Done()
			return ctx.Err()
		})
		if answers != 5 || !errors.Is(err, stall.Err) {
			t.Errorf("%v after %d answers", err, answers)
		}
	})
}
