// Package pause keeps a clock that stands still while a command is paused, so that nothing takes a pause for slowness. A command is paused while its
// process does not run, as after Ctrl-Z, SIGSTOP or a suspend of the machine, and while a child that it has included is stopped.
//
// A program calls [Watch] once. In any other, [Now] is time.Now.
package pause

import (
	"math"
	"os"
	"os/signal"
	"sync"
	"time"
)

const (
	interval = 250 * time.Millisecond // between two looks at the time
	shortest = 2 * time.Second        // gap between two looks that a busy machine does not explain
)

// clock finds pauses by the gaps between its readings.
type clock struct {
	read   time.Time     // the newest reading; zero: nobody watches
	halted bool          // a child was stopped at the last look
	total  time.Duration // of all pauses
	ended  time.Time     // the last pause
}

// at takes a reading, and returns it without the pauses.
func (c *clock) at(now time.Time) time.Time {
	if !c.read.IsZero() {
		if gap := now.Sub(c.read); gap > shortest || c.halted {
			c.total, c.ended = c.total+gap, now
		}
		c.read = now
	}
	return now.Add(-c.total)
}

var (
	mu       sync.Mutex
	own      clock
	children = map[int]bool{} // whether each is stopped, by its id
	signals  chan os.Signal   // of job control; nil: nobody watches
)

// Now returns the time, less all pauses so far. Compare it only with other results of Now.
func Now() time.Time {
	mu.Lock()
	defer mu.Unlock()
	return own.at(time.Now())
}

// Ago returns how long ago the last pause ended: 0 during a pause, and centuries if there was none.
func Ago() time.Duration {
	mu.Lock()
	defer mu.Unlock()
	now := time.Now()
	if own.at(now); own.ended.IsZero() {
		return math.MaxInt64
	}
	return now.Sub(own.ended)
}

// ChildrenStopped reports whether there are children, and all of them are stopped.
func ChildrenStopped() bool {
	mu.Lock()
	defer mu.Unlock()
	for _, stopped := range children {
		if !stopped {
			return false
		}
	}
	return len(children) > 0
}

// Include makes a child that leads a process group of its own stop with Ctrl-Z, and continue with fg or bg. Call release when the child has ended.
func Include(pid int) (release func()) {
	mu.Lock()
	defer mu.Unlock()
	if children[pid] = false; signals != nil {
		catchJobControl(signals)
	}
	return func() {
		mu.Lock()
		defer mu.Unlock()
		delete(children, pid)
	}
}

// Watch looks out for pauses until stop is called.
func Watch() (stop func()) {
	caught, done := make(chan os.Signal, 4), make(chan struct{})
	mu.Lock()
	defer mu.Unlock()
	own.read, signals = time.Now(), caught
	var wg sync.WaitGroup
	wg.Go(func() {
		for ticks := time.Tick(interval); ; {
			select {
			case <-ticks:
				look()
			case s := <-caught:
				relay(s, caught)
			case <-done:
				return
			}
		}
	})
	return func() {
		close(done)
		wg.Wait()
		signal.Stop(caught)
		mu.Lock()
		defer mu.Unlock()
		own.read, signals = time.Time{}, nil
	}
}

func look() {
	mu.Lock()
	defer mu.Unlock()
	own.at(time.Now())
	own.halted = false
	for pid := range children {
		children[pid] = stopped(pid)
		own.halted = own.halted || children[pid]
	}
}
