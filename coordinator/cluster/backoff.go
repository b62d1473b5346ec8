package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"pupil/internal/job"
)

// Backoff is what a run holds against a machine. Being lost or leaving is one strike, and being set aside two. From the second strike on, the machine's
// workers wait before the run takes them in, unless it cannot continue without them. Each further strike doubles the wait.
type Backoff struct {
	Machine string    `json:"machine"` // see Worker.machine
	Strikes int       `json:"strikes"`
	Since   time.Time `json:"since"`  // of the last strike
	Reason  string    `json:"reason"` // likewise
}

const (
	maxDoublings = 5
	forgiveness  = time.Hour // strikes lapse after so long without another
	steadyStay   = 10 * time.Minute
	maxBackoffs  = 2 * maxMembers
	// evictionGrace is how long a member that was set aside may take to end its step.
	evictionGrace = 10 * time.Second
)

// machine names a worker across restarts: a default id ends with the number of its process.
func (w *Worker) machine() string {
	return w.Host + "/" + strings.TrimSuffix(w.ID, "-"+strconv.Itoa(w.PID))
}

// backoff returns what the run holds against a worker's machine; the zero value is nothing.
func (r *Run) backoff(w *Worker) Backoff {
	if len(r.Backoffs) == 0 {
		return Backoff{}
	}
	machine := w.machine()
	if i := slices.IndexFunc(r.Backoffs, func(b Backoff) bool { return b.Machine == machine }); i >= 0 {
		return r.Backoffs[i]
	}
	return Backoff{}
}

// strike adds to the strikes against a worker's machine.
func (r *Run) strike(w *Worker, strikes int, reason string, at time.Time) {
	r.Backoffs = slices.DeleteFunc(r.Backoffs, func(b Backoff) bool { return at.Sub(b.Since) > forgiveness })
	next := Backoff{Machine: w.machine(), Strikes: r.backoff(w).Strikes + strikes, Since: at, Reason: reason}
	r.Backoffs = append(slices.DeleteFunc(r.Backoffs, func(b Backoff) bool { return b.Machine == next.Machine }), next)
	r.Backoffs = r.Backoffs[max(0, len(r.Backoffs)-maxBackoffs):]
}

// strikeGone counts the loss of a worker against its machine. Workers that leave one machine together count once, and a long stay clears earlier losses.
func (r *Run) strikeGone(w *Worker, how string, at time.Time) {
	if at.Sub(w.Joined) > steadyStay {
		r.Backoffs = slices.DeleteFunc(r.Backoffs, func(b Backoff) bool { return b.Machine == w.machine() && b.Since.Before(w.Joined) })
	}
	if w.Joined.After(r.backoff(w).Since) {
		r.strike(w, 1, "it keeps coming and going, and last "+how, at)
	}
}

// retryAt is when the run takes a worker in again; zero: at once. The worker must stay connected for the whole wait, so a laptop that wakes briefly costs
// no generation.
func (r *Run) retryAt(w *Worker, c Config) time.Time {
	b := r.backoff(w)
	if b.Strikes < 2 || c.Backoff == 0 {
		return time.Time{}
	}
	from := b.Since
	if w.Joined.After(from) {
		from = w.Joined
	}
	return from.Add(c.Backoff << min(b.Strikes-2, maxDoublings))
}

// aside says why the run does not want a worker now; "": it does.
func (p *pool) aside(r *Run, w *Worker) string {
	at := r.retryAt(w, p.config)
	if w.Run == r.Run || !p.now.Before(at) {
		return ""
	}
	return fmt.Sprintf("%s has set it aside until %s: %s", r.Run, at.UTC().Format("15:04:05 UTC"), r.backoff(w).Reason)
}

// nextRetry is when the run takes the first of the free workers that it has set aside; zero: there is none.
func (p *pool) nextRetry(r *Run) (next time.Time) {
	for _, w := range p.free {
		if at := r.retryAt(w, p.config); p.now.Before(at) {
			next = earlier(next, at)
		}
	}
	return next
}

// earlier returns the earlier of two times, of which zero is never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// Remedy is what is done about a worker that holds a run up.
type Remedy string

// The remedies.
const (
	Relay    Remedy = "relay"     // its all-reduce traffic goes through the broker
	SetAside Remedy = "set_aside" // it leaves the run after a step, with a Backoff
	Evict    Remedy = "evict"     // the same at once, because no step ends

	Release Remedy = "release" // the run's storage does not answer, so its workers need not save before they go to another run
	readmit Remedy = "readmit" // a worker that could not start the run tries again
)

// remedy applies a Noticed's remedy, and returns the text of its event.
func (s *State) remedy(c Noticed, at time.Time) string {
	w, r := s.Worker(c.Worker), s.Run(c.Run)
	switch {
	case r != nil && c.Remedy == Release:
		r.Blocked = at
	case w == nil || r == nil:
	case c.Remedy == readmit:
		w.setUnfit(s.unfit(w, r.Run))
		r.Fruitless = 0 // one worker's tries must not use up those of the run
		if w.Preparing == r.Run {
			w.Preparing, w.Prepared = "", false
		}
	case c.Remedy == Relay:
		w.Relayed = c.Text
		return "its all-reduce traffic goes through the broker: " + c.Text
	case c.Remedy == SetAside || c.Remedy == Evict:
		r.strike(w, 2, c.Text, at)
		if w.Run == r.Run {
			w.Evicted = c.Remedy
		}
		if w.Preparing == r.Run { // it starts afresh
			w.Preparing, w.Prepared = "", false
		}
		return "is set aside: " + c.Text
	}
	return c.Text
}

// disruption says why a run's generation must end without waiting for its step; "": it need not, at least until the time returned.
func (s *State) disruption(r *Run, now time.Time) (why string, until time.Time) {
	for _, m := range r.Plan.Members {
		w := s.Worker(m.Worker)
		if w == nil {
			continue
		}
		if w.Relayed != "" && len(r.Plan.Members) > 1 && !slices.Contains(r.Plan.Relayed, w.ID) {
			return "to relay the traffic of worker " + w.ID, time.Time{}
		}
		if w.Evicted == "" || w.Evicted == SetAside && r.Spec.Wire == job.WireInt16 { // whose error feedback would be lost
			continue
		}
		b := r.backoff(w)
		if w.Evicted == Evict || !now.Before(b.Since.Add(evictionGrace)) {
			return fmt.Sprintf("worker %s is set aside: %s", w.ID, b.Reason), time.Time{}
		}
		until = earlier(until, b.Since.Add(evictionGrace))
	}
	return "", until
}

// relayed returns those of some workers whose traffic goes through the broker.
func (s *State) relayed(ids []string) (relayed []string) {
	for _, id := range ids {
		if s.Worker(id).Relayed != "" && len(ids) > 1 {
			relayed = append(relayed, id)
		}
	}
	return relayed
}
