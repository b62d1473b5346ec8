package cluster

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"pupil/internal/base/plural"
)

// Wait says for whom a run waits, and about how long.
type Wait struct {
	For    string        // a run that has the workers; "": no other run is the cause
	Time   time.Duration // 0: unknown
	Reason string        // both, in words
}

// fits reports whether a run could go on if it had the cluster to itself.
func (s *State) fits(r *Run) bool {
	var able []*Worker
	for i := range s.Workers {
		if w := &s.Workers[i]; r.suits(w) {
			if able = append(able, w); r.suffice(able) {
				return true
			}
		}
	}
	return false
}

// Waits estimates the waits of the runs without workers, by name. left says how long a run still needs its workers, or 0 if that is unknown.
func (s *State) Waits(now time.Time, left func(*Run) time.Duration) map[string]Wait {
	queue, p, waits := s.queue(), s.pool(now, Config{}), map[string]Wait{}
	forecast := p.forecast(queue, left)
	for _, r := range queue {
		if r.Phase == Waiting && len(p.working(r)) == 0 {
			waits[r.Run] = p.wait(r, queue, left, forecast[r])
		}
	}
	return waits
}

func (p *pool) wait(r *Run, queue []*Run, left func(*Run) time.Duration, expected *prospect) Wait {
	gathering := !r.pinned() && r.Workers > r.MinWorkers && count(p.free, r.suits) >= r.MinWorkers // it starts after the join timeout at the latest
	holders := slices.DeleteFunc(slices.Clone(queue), func(q *Run) bool { return !slices.ContainsFunc(p.working(q), r.suits) })
	if len(holders) == 0 || gathering {
		return Wait{}
	}
	ahead := slices.DeleteFunc(slices.Clone(queue[:slices.Index(queue, r)]), r.competes)
	slices.SortStableFunc(holders, func(a, b *Run) int {
		return cmp.Compare(cmp.Or(left(a), math.MaxInt64), cmp.Or(left(b), math.MaxInt64))
	})
	if own := slices.IndexFunc(ahead, func(q *Run) bool { return q.Priority == r.Priority }); own >= 0 {
		if holders = slices.DeleteFunc(holders, r.competes); len(holders) == 0 { // the submitter's turns go to the earlier run
			holders = ahead[own:]
		}
	} else if i := slices.IndexFunc(holders, func(q *Run) bool { return q.Priority <= r.Priority }); i >= 0 {
		if q := holders[i]; r.competes(q) || q.Priority < r.Priority {
			return p.state.turn(queue, p.now).wait(r, q, queue, p.now, left(q))
		}
	}
	first, about, why := holders[0], "about", ""
	total := left(first)
	if total > 0 && expected.start > 0 { // else the holder keeps workers that the forecast would hand over
		total = expected.start
	}
	if first.Looking() || expected.atLeast {
		about = "at least"
	}
	if first.Priority > r.Priority {
		why = ", which has a higher priority"
	}
	return waitFor(first, why, about, total)
}

// wait is the wait of a run that will get workers before their holder ends.
func (t *Turn) wait(r, holder *Run, queue []*Run, now time.Time, left time.Duration) Wait {
	line := t.line(queue)
	place := slices.IndexFunc(line, submittedBy(r.Submitter))
	switch {
	case holder.Evaluating:
		return waitFor(holder, " to end its evaluation", "", 0)
	case place < 1 || holder.Priority < r.Priority:
		return waitFor(holder, " to hand over workers", "", 0)
	}
	rest := max(time.Second, t.end(line[1]).Sub(now))
	return waitFor(holder, " to end its turn", "about", min(rest, cmp.Or(left, rest))+time.Duration(place-1)*maxLead)
}

func waitFor(r *Run, why, about string, d time.Duration) Wait {
	w := Wait{For: r.Run, Time: d, Reason: "waits for " + r.title() + why}
	unit, name := time.Second, "second"
	switch {
	case d == 0:
		return w
	case d >= 2*time.Hour:
		unit, name = time.Hour, "hour"
	case d >= 90*time.Second:
		unit, name = time.Minute, "minute"
	}
	w.Reason += fmt.Sprintf(": %s %s", about, plural.Count(max(1, int(d.Round(unit)/unit)), name))
	return w
}
