// Package interrupt says what it means for a program to be stopped: Ctrl-C, SIGTERM, or the loss of its terminal.
package interrupt

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// signals leaves out SIGHUP if that was ignored from the start, as it is under nohup.
var signals = func() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}()

// Context ends when the program is stopped.
func Context(parent context.Context) (context.Context, context.CancelFunc) {
	return signal.NotifyContext(parent, signals...)
}

// ErrAgain is the cause with which a context of Gently ends.
var ErrAgain = errors.New("interrupted by a second signal")

// echo is how long further signals count as part of the first. timeout(1), sudo and other wrappers pass on one that the program gets anyway.
const echo = time.Second

// Gently closes first when the program is stopped, so that it can save its work. It ends the context only if somebody insists, with another signal. A
// closed terminal never does, although both the shell and the kernel report it. After that, signals have their usual effect, as they do after release.
func Gently(parent context.Context) (ctx context.Context, first <-chan struct{}, release func()) {
	caught := make(chan os.Signal, 2*len(signals))
	signal.Notify(caught, signals...)
	ctx, cancel := context.WithCancelCause(parent)
	stopped := make(chan struct{})
	go func() {
		if insisted(ctx, caught, stopped) {
			signal.Stop(caught)
			cancel(ErrAgain)
		}
	}()
	return ctx, stopped, func() { signal.Stop(caught); cancel(nil) }
}

// insisted closes stopped at the first signal, and waits for one that insists. It returns false if ctx ends before that.
func insisted(ctx context.Context, caught <-chan os.Signal, stopped chan<- struct{}) bool {
	var began time.Time
	for {
		select {
		case <-ctx.Done():
			return false
		case s := <-caught:
			if began.IsZero() {
				began = time.Now()
				close(stopped)
			} else if s != syscall.SIGHUP && time.Since(began) >= echo {
				return true
			}
		}
	}
}
