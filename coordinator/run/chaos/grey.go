package chaos

import (
	"context"
	"slices"
	"syscall"
	"time"

	"pupil/internal/base/sleep"
)

// grey says whether a kind leaves a worker alive and joined, but of little use. Such faults are noticed only by their effects, so they last longer.
func (k Kind) grey() bool { return slices.Contains([]Kind{Block, Throttle, Flap, Starve}, k) }

const (
	// A throttled worker runs for a twentieth of each period.
	throttlePeriod = 400 * time.Millisecond
	// starvedMemory is the kilobytes of data that a starved worker may have, for ulimit -d: little more than it needs to start.
	starvedMemory = 200_000
)

// endure keeps a fault on a worker until it is over.
func (in *injector) endure(ctx context.Context, w *slot, f Fault) {
	ctx, cancel := context.WithTimeout(ctx, f.For)
	defer cancel()
	switch f.Do {
	case Throttle:
		w.alternate(ctx, throttlePeriod*19/20, throttlePeriod/20)
	case Flap:
		w.alternate(ctx, in.site.timeout+time.Second, 2*time.Second)
	case Starve:
		in.starve(ctx, w)
	}
	<-ctx.Done()
}

// alternate lets a process stand still and run in turn, until ctx ends.
func (p *process) alternate(ctx context.Context, still, running time.Duration) {
	for ctx.Err() == nil {
		p.signal(syscall.SIGSTOP)
		_ = sleep.For(ctx, still)
		p.signal(syscall.SIGCONT)
		_ = sleep.For(ctx, running)
	}
}

// starve runs a worker with little memory until ctx ends, and starts it again whenever it dies, as a service manager would.
func (in *injector) starve(ctx context.Context, w *slot) {
	w.limit(starvedMemory)
	defer w.limit(0)
	for ctx.Err() == nil {
		in.restart(w.process)
		select {
		case <-w.ended():
			_ = sleep.For(ctx, time.Second/2)
		case <-ctx.Done():
		}
	}
}
