package control

import (
	"math"
	"slices"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
)

// A window of steps, over which the members' paces are measured, is short enough to notice a neighbour that takes the processor away, and long enough that
// one slow step moves no lanes. It ends after windowSteps and leastWindow, or after mostWindow with any number of steps.
const (
	windowSteps = 16
	leastWindow = 5.0 // seconds
	mostWindow  = 15.0
)

// windowOver reports whether some steps make a window. A verdict that lasts longer than usual needs more evidence, so a longer backoff stretches the window.
func (c Config) windowOver(steps int, seconds float64) bool {
	seconds /= max(1, c.Decide.Backoff.Seconds()/cluster.DefaultConfig().Backoff.Seconds())
	return steps >= windowSteps && seconds >= leastWindow || steps > 0 && seconds >= mostWindow
}

// mark is where a window began.
type mark struct {
	generation uint64
	timed      int
	total      wire.Times
}

func markOf(b wire.Heartbeat) mark { return mark{b.Generation, b.Timed, b.Total} }

// window is what a run's members have measured over some steps.
type window struct {
	paces   []cluster.Pace // of those with lanes
	step    float64        // seconds of a step, without those that all of them waited for images
	network float64        // seconds of a step that all of them waited for gradients
	link    string         // the member whose link the others wait for; "": none stands out
}

// slowSpell is the pace at which a worker lost lanes.
type slowSpell struct {
	seconds float64
	seen    time.Time // when it was last about that slow
}

// measure looks at a member's heartbeat once a window's steps are over on all members. It sets those aside that slow the run down, or has lanes moved.
func (s *Service) measure(worker string, now time.Time) {
	w := s.state.Worker(worker)
	if w == nil || w.Run == "" {
		return
	}
	r := s.state.Run(w.Run)
	if r.Phase != cluster.Running || r.Yielding != "" || len(r.Plan.Members) < 2 {
		return
	}
	measured, over := s.window(r, now)
	if !over {
		return
	}
	paces, hold := s.remembered(measured.paces, now), s.config.Decide.Backoff > 0
	if hold && (s.remedy(s.state.Stragglers(r, measured.paces, measured.step)...) || s.remedy(s.overdueTrial(r)...)) {
		return
	}
	if s.state.Unbalanced(r, paces) {
		s.rebalance(r, paces, now)
		return
	}
	if !hold || s.remedy(s.failedTrial(r, measured)...) {
		return
	}
	if command, found := s.state.Bottleneck(r, measured.paces, measured.network, s.suspect(r, measured)); found {
		s.remedy(command)
	}
}

// window returns what a run's members have measured, once the window is over on all of them; then the next one begins.
func (s *Service) window(r *cluster.Run, now time.Time) (w window, over bool) {
	steps, seconds, input := math.MaxInt, 0.0, math.Inf(1)
	loads := make([]cluster.Load, len(r.Plan.Members))
	w.network = math.Inf(1)
	for rank, m := range r.Plan.Members {
		l, worker := s.leases[m.Worker], s.state.Worker(m.Worker)
		if l == nil || worker == nil || l.beat.Generation != r.Plan.Generation {
			return w, false
		}
		if l.mark.generation != r.Plan.Generation {
			l.mark = markOf(l.beat)
		}
		n := l.beat.Timed - l.mark.timed
		t := l.beat.Total.Minus(l.mark.total).Mean(n)
		compute := t.Compute / float64(max(1, min(len(m.Lanes), worker.Threads))) // some lanes compute at the same time
		if len(m.Lanes) > 0 && compute > 0 {
			w.paces = append(w.paces, cluster.Pace{Worker: m.Worker, Seconds: compute / float64(len(m.Lanes))})
		}
		loads[rank] = cluster.Load{Compute: compute, Send: t.Send, Receive: t.Add, Left: t.Left, Wait: t.Wait}
		steps, seconds = min(steps, n), max(seconds, float64(n)*(compute+t.Wait))
		w.network, input = min(w.network, t.Exposed), min(input, t.Input)
	}
	step := s.course(r, now).mean(steps)
	w.step, seconds = step-input, max(seconds, float64(steps)*step)
	if len(w.paces) < 2 || !s.config.windowOver(steps, seconds) {
		return w, false
	}
	for _, m := range r.Plan.Members {
		s.leases[m.Worker].mark = markOf(s.leases[m.Worker].beat)
	}
	if rank, cause := cluster.Slow(loads); cause == cluster.Sending || cause == cluster.Receiving {
		w.link = r.Plan.Members[rank].Worker
	}
	return w, true
}

// remembered returns the paces to plan by. A worker that has lost lanes counts as that slow until it has been faster for two backoffs, so that one which
// throttles now and then does not cause a generation each time.
func (s *Service) remembered(paces []cluster.Pace, now time.Time) []cluster.Pace {
	const alike = 0.8
	paces = slices.Clone(paces)
	for i, p := range paces {
		spell := &s.leases[p.Worker].slow
		if p.Seconds >= alike*spell.seconds {
			spell.seen = now
		} else if now.Sub(spell.seen) < 2*s.config.Decide.Backoff {
			paces[i].Seconds = spell.seconds
		} else {
			*spell = slowSpell{}
		}
	}
	return paces
}

// rebalance tells the log the paces by which lanes should move, and remembers the member that the others waited for.
func (s *Service) rebalance(r *cluster.Run, paces []cluster.Pace, now time.Time) {
	if err := s.apply(cluster.Measured{Run: r.Run, Generation: r.Plan.Generation, Paces: paces}); err != nil {
		s.logger.Debug("paces of a generation that is over", "job", r.Run, "err", err)
		return
	}
	last, longest := paces[0], 0.0
	for _, p := range paces {
		if seconds := p.Seconds * float64(len(r.Plan.Members[r.Plan.Rank(p.Worker)].Lanes)); seconds > longest {
			last, longest = p, seconds
		}
	}
	s.leases[last.Worker].slow = slowSpell{last.Seconds, now}
}

// suspect is the member most likely to have a slow link; "": none is.
func (s *Service) suspect(r *cluster.Run, w window) string {
	if len(r.Plan.Relayed) > 0 {
		return r.Plan.Relayed[0]
	}
	return w.link
}

// remedy applies what is to be done about some workers, and reports whether that is anything. If a worker's traffic is relayed, the reason says why.
func (s *Service) remedy(commands ...cluster.Noticed) bool {
	for _, c := range commands {
		if w := s.state.Worker(c.Worker); w != nil && w.Relayed != "" {
			c.Text += "; its traffic goes through the broker, because " + w.Relayed
		}
		s.logger.Warn("a worker holds a run up", "job", c.Run, "worker", c.Worker, "remedy", c.Remedy, "reason", c.Text)
		_ = s.apply(c) // it is never refused; that the log fails ends the loop
	}
	return len(commands) > 0
}
