package cluster

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// maxMembers is the largest ring (allreduce.MaxSize); more workers wait for another run.
const maxMembers = 1024

// limit is the most workers that a run takes. More than it has lanes would have nothing to do.
func (r *Run) limit() int {
	if r.MaxWorkers > 0 {
		return min(r.MaxWorkers, maxMembers)
	}
	return min(max(r.Spec.Lanes, r.Workers, r.MinWorkers), maxMembers)
}

// waitsSince is when a waiting run began to wait for workers, as far as it can be held against these.
func (s *State) waitsSince(r *Run) time.Time {
	if s.ActiveSince.After(r.Since) {
		return s.ActiveSince
	}
	return r.Since
}

// pool are the workers as the runs get them, one run after the other in the order of their submission.
type pool struct {
	state   *State
	now     time.Time
	config  Config
	own     map[string][]*Worker // by the run that they work on
	looking map[string][]*Worker // by the run whose shard they hold
	free    []*Worker            // those that are idle, and that no run before has claimed

	allotted map[string]*Run // by worker, see allot; nil: the order of submission alone decides
	scarce   bool            // the allotment gives some run fewer workers than it can use
}

func (s *State) pool(now time.Time, c Config) *pool {
	p := &pool{state: s, now: now, config: c, own: map[string][]*Worker{}, looking: map[string][]*Worker{}}
	for i := range s.Workers {
		switch w := &s.Workers[i]; {
		case w.Run != "":
			p.own[w.Run] = append(p.own[w.Run], w)
		case w.Task.Run != "":
			p.looking[w.Task.Run] = append(p.looking[w.Task.Run], w)
		case w.Leaving == "":
			p.free = append(p.free, w)
		}
	}
	return p
}

// candidates returns a run's own workers, and the free workers that could join it. Workers that the run has set aside count only if it cannot train without them.
func (p *pool) candidates(r *Run) (own, free []string) {
	own, free = p.suited(r)
	if len(r.Backoffs) == 0 {
		return own, free
	}
	unwanted := func(id string) bool {
		w := p.state.Worker(id)
		return w.Evicted != "" || p.aside(r, w) != ""
	}
	wantedOwn, wantedFree := slices.DeleteFunc(slices.Clone(own), unwanted), slices.DeleteFunc(slices.Clone(free), unwanted)
	if p.state.enough(r, slices.Concat(wantedOwn, wantedFree)) {
		return wantedOwn, wantedFree
	}
	return own, free
}

// suited are the workers that suit a run: its own, and those that are free.
func (p *pool) suited(r *Run) (own, free []string) {
	for _, w := range p.own[r.Run] {
		if r.suits(w) && p.allows(r, w) {
			own = append(own, w.ID)
		}
	}
	var lent map[string]bool
	if r.Looking() && len(p.free) > 0 && p.allotted == nil {
		lent = p.lent(r)
	}
	for _, w := range p.restorers(r) {
		if r.suits(w) && !lent[w.ID] && p.allows(r, w) {
			free = append(free, w.ID)
		}
	}
	return own, free
}

// suits says whether a worker can work on a run, or continue with it.
func (r *Run) suits(w *Worker) bool { return r.compatible(w) && r.capacity(w) > 0 }

// compatible says whether a worker would suit a run if it had the memory.
func (r *Run) compatible(w *Worker) bool {
	switch {
	case w.Leaving != "", r.pinned() && (!w.supports(r.Kernel) || w.Numerics != r.Numerics), r.hasFailed(w.ID):
		return false
	}
	return w.Run == r.Run || !w.UnfitFor(r.Run)
}

// claim takes the workers for a run that later ones do not get. A run that does not find as many as it needs holds those that there are for the join
// timeout, but only against its submitter's runs of the same priority. One that has never fitted into their memory holds none.
func (p *pool) claim(r *Run) {
	if len(p.free) == 0 || r.Phase.Over() || r.StopAsked {
		return
	}
	own, free := p.candidates(r)
	patient, tooLarge := p.now.Before(p.state.waitsSince(r).Add(p.config.JoinTimeout)), p.state.tooLarge(r) != ""
	short := len(own)+len(free) < r.MinWorkers || tooLarge
	if short && (!patient || slices.ContainsFunc(p.state.queue(), r.differs)) || tooLarge && !r.hasStepped() {
		return
	}
	free = free[:max(0, min(len(free), r.limit()-len(own)))]
	if len(free) == 0 {
		return
	}
	p.free = slices.DeleteFunc(p.free, func(w *Worker) bool {
		_, found := slices.BinarySearch(free, w.ID)
		return found
	})
}

// eligible returns the workers that can work on a run, as many as it takes: its members and those that are idle and
// that no earlier run takes, without those that want to leave, those with other kernels and, when others work on the run, those that are not prepared; by the rank that they had in
// the run's previous plan, the others behind them by id.
func (p *pool) eligible(r *Run) []string {
	own, free := p.candidates(r)
	if r.Phase != Waiting && p.state.enough(r, own) {
		free = slices.DeleteFunc(free, func(id string) bool { return !p.state.Worker(id).ready(r, p.config) })
	}
	ids := append(own, free...)
	ranks := map[string]int{}
	if r.Plan != nil && len(ids) > 1 {
		for i, m := range r.Plan.Members {
			ranks[m.Worker] = i + 1
		}
	}
	rank := func(id string) int {
		if i := ranks[id]; i > 0 {
			return i
		}
		return math.MaxInt
	}
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a, b)) })
	return ids[:min(len(ids), max(r.limit(), len(own)))]
}
