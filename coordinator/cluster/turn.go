package cluster

import (
	"cmp"
	"slices"
	"time"
)

// maxLead is how much longer one submitter may go first than another. Two submitters therefore alternate after twice this time.
const maxLead = 4 * time.Minute

// Turn says which submitter goes first where the workers cannot be divided evenly. A Turn is replaced, never changed.
type Turn struct {
	Submitter string    `json:"submitter"`
	Since     time.Time `json:"since"`
	Leads     []Lead    `json:"leads,omitempty"` // at that time, in the order of the submitters' last turns

	Finishing string `json:"finishing,omitempty"` // the run that has cut in because it is nearly done, and with which the turn ends
	Protected bool   `json:"protected,omitempty"` // the turn before was such a run's, so none may cut in
}

// Lead is how much longer a submitter has gone first than a newcomer, up to maxLead.
type Lead struct {
	Submitter string        `json:"submitter"`
	Time      time.Duration `json:"time_ns"`
}

// queue returns the runs that want workers and that the cluster could serve, by priority and then in the order of their submission.
func (s *State) queue() (runs []*Run) {
	for i := range s.Runs {
		if r := &s.Runs[i]; !r.Phase.Over() && !r.StopAsked && s.fits(r) {
			runs = append(runs, r)
		}
	}
	slices.SortStableFunc(runs, func(a, b *Run) int { return cmp.Compare(b.Priority, a.Priority) })
	return runs
}

// competes reports whether two runs share workers as equals.
func (r *Run) competes(q *Run) bool { return r.Priority == q.Priority && r.Submitter != q.Submitter }

func submittedBy(name string) func(*Run) bool {
	return func(r *Run) bool { return r.Submitter == name }
}

// rivals returns the first run of each submitter who competes with another, or else the head of the queue, which must not be empty.
func rivals(queue []*Run) (runs []*Run) {
	for _, r := range queue {
		if !slices.ContainsFunc(runs, submittedBy(r.Submitter)) && slices.ContainsFunc(queue, r.competes) {
			runs = append(runs, r)
		}
	}
	if len(runs) == 0 {
		return queue[:1]
	}
	return runs
}

// turn returns the current turn. A turn lapses with the runs that it was decided for. The first submitter with workers then counts as having had
// them for long, so that a newcomer starts at once.
func (s *State) turn(queue []*Run, now time.Time) *Turn {
	if t := s.Turn; t != nil && slices.ContainsFunc(queue, func(r *Run) bool { return !r.Submitted.After(t.Since) }) {
		return t
	}
	line := rivals(queue)
	holder := slices.IndexFunc(line, func(r *Run) bool {
		return slices.ContainsFunc(s.Workers, func(w Worker) bool { return cmp.Or(w.Run, w.Task.Run) == r.Run })
	})
	return &Turn{Submitter: line[max(0, holder)].Submitter, Since: now.Add(-maxLead)}
}

// lead returns a submitter's lead and its index, which is -1 for a newcomer.
func (t *Turn) lead(submitter string) (time.Duration, int) {
	i := slices.IndexFunc(t.Leads, func(l Lead) bool { return l.Submitter == submitter })
	if i < 0 {
		return 0, i
	}
	return t.Leads[i].Time, i
}

// compare orders runs by their submitters: the one whose turn it is, and then the others as their turns will come.
func (t *Turn) compare(a, b *Run) int {
	switch {
	case a.Submitter == b.Submitter:
		return 0
	case a.Submitter == t.Submitter:
		return -1
	case b.Submitter == t.Submitter:
		return 1
	}
	x, i := t.lead(a.Submitter)
	y, k := t.lead(b.Submitter)
	return cmp.Or(cmp.Compare(x, y), cmp.Compare(i, k))
}

// line returns the rivals in the order of their turns.
func (t *Turn) line(queue []*Run) []*Run {
	return slices.SortedStableFunc(slices.Values(rivals(queue)), t.compare)
}

// end is when the turn passes to the run that is next in line.
func (t *Turn) end(next *Run) time.Time {
	if t.Finishing != "" {
		return t.Since.Add(maxLead)
	}
	own, _ := t.lead(t.Submitter)
	theirs, _ := t.lead(next.Submitter)
	return t.Since.Add(maxLead - own + theirs)
}

// pass returns the turn that follows. Time that a submitter has had beyond maxLead comes off the others' leads.
func (t *Turn) pass(to *Run, queue []*Run, now time.Time) *Turn {
	own, _ := t.lead(t.Submitter)
	own += max(0, now.Sub(t.Since))
	next := &Turn{Submitter: to.Submitter, Protected: t.Finishing != ""}
	for _, l := range t.Leads {
		l.Time = max(0, l.Time-max(0, own-maxLead))
		if l.Submitter != t.Submitter && (l.Time > 0 || slices.ContainsFunc(queue, submittedBy(l.Submitter))) {
			next.Leads = append(next.Leads, l)
		}
	}
	next.Leads = append(next.Leads, Lead{t.Submitter, min(own, maxLead)})
	if next.Since = now.UTC().Round(0); next.Since.Before(to.Submitted) { // an earlier leader's clock was ahead
		next.Since = to.Submitted
	}
	return next
}

// decideTurn passes the turn on, or says when that will be due.
func (p *pool) decideTurn() (Decision, string) {
	queue := p.state.queue()
	if len(queue) == 0 {
		return Decision{}, ""
	}
	t := p.state.turn(queue, p.now)
	line := t.line(queue)
	pass := func(to *Run, finishing string) (Decision, string) {
		next, why := t.pass(to, queue, p.now), "it is the turn of "+to.title()
		next.Finishing = finishing
		return Decision{Kind: DoPassTurn, Run: to.Run, Command: Noticed{Run: to.Run, Text: why, Turn: next}}, why
	}
	switch {
	case line[0].Submitter != t.Submitter:
		return pass(line[0], "")
	case len(line) == 1 || !p.scarce:
		return Decision{}, ""
	case !p.now.Before(t.end(line[1])), t.Finishing != "" && t.Finishing != line[0].Run:
		return pass(line[1], "")
	}
	if t.Finishing == "" && !t.Protected && line[0].Left > 2*maxLead {
		for _, r := range line[1:] {
			if r.Left > 0 && r.Left < maxLead && r.competes(line[0]) && p.quota(r) == 0 {
				return pass(r, r.Run)
			}
		}
	}
	return Decision{Until: t.end(line[1])}, ""
}

// title names a run with its submitter.
func (r *Run) title() string {
	if r.Submitter == "" {
		return "run " + r.Run
	}
	return "run " + r.Run + " of " + r.Submitter
}
