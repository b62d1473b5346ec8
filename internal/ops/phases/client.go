package phases

import (
	"fmt"
	"slices"
	"time"
)

// Stopwatch times the phases of a client. It is for one goroutine, and nil records nothing.
type Stopwatch struct{ timeline *Timeline }

// Enter ends the current phase and begins another.
func (s *Stopwatch) Enter(name string) {
	if s != nil {
		s.timeline = s.timeline.Enter(name, time.Now())
	}
}

// Include adds the workers' time in a short run to the current phase, in which the client has waited for that run.
func (s *Stopwatch) Include(run *Timeline) {
	if work := run.Total(); s != nil {
		work.Seconds = 0
		s.timeline = s.timeline.charge(work)
	}
}

// Read returns the phases so far.
func (s *Stopwatch) Read() *Timeline {
	if s == nil {
		return nil
	}
	return s.timeline.Until(time.Now())
}

// Check refuses a timeline that no Stopwatch would give.
func (t *Timeline) Check() error {
	const longestName = 128
	sound := func(w Work) bool { return len(w.Worker) <= longestName && w.Threads >= 0 && w.CPU >= 0 && w.CPU < 1e12 }
	own := t.clone()
	if len(own.Phases) > MostPhases/3 || !own.Since.IsZero() {
		return fmt.Errorf("give at most %d phases, all of which have ended", MostPhases/3)
	}
	for i, p := range own.Phases {
		figures := append([]Work{{p.Name, p.Threads, p.CPU}, {CPU: p.Seconds}}, p.Workers...)
		if len(p.Workers) > MostWorkers || slices.ContainsFunc(figures, func(w Work) bool { return !sound(w) }) {
			return fmt.Errorf("phase %d has a figure that is out of range, a name of over %d bytes, or more than %d workers", i+1, longestName, MostWorkers)
		}
	}
	return nil
}
