package cluster

import (
	"cmp"
	"fmt"
	"slices"
)

// allot decides which run each worker should serve, if the runs differ in submitter or priority, or have differed.
//
// When workers are scarce, the shares are worked out as if all were free. Handing workers over thus never changes the shares, and cannot cause another
// hand-over.
func (p *pool) allot() {
	queue := p.state.queue()
	contested := slices.ContainsFunc(queue, func(r *Run) bool { return r.Reprioritised && len(queue) > 1 || r.differs(queue[0]) })
	if !contested || !slices.ContainsFunc(queue, func(r *Run) bool { return r.Lease == "" }) {
		return
	}
	workers := p.strongestFirst(queue)
	turn := p.state.turn(queue, p.now)
	whole := p.newDivision(workers)
	queue = slices.DeleteFunc(queue, func(r *Run) bool { return whole.minimum(r) == nil }) // such a run fits only on workers that disagree, or on too many

	d := p.newDivision(workers)
	if p.scarce = !d.topUp(queue); p.scarce {
		d = whole
		for rest := queue; len(rest) > 0; {
			n := 1
			for n < len(rest) && rest[n].Priority == rest[0].Priority {
				n++
			}
			d.divide(slices.SortedStableFunc(slices.Values(rest[:n]), turn.compare))
			rest = rest[n:]
		}
		d.minimiseMoves(queue, workers)
	}
	p.allotted = map[string]*Run{}
	for r, share := range d.shares {
		for _, w := range share {
			p.allotted[w.ID] = r
		}
	}
}

// differs reports whether more than the order of submission decides between two runs.
func (r *Run) differs(q *Run) bool { return r.Submitter != q.Submitter || r.Priority != q.Priority }

// strongestFirst orders the workers by their threads. Of equals, those that fewer runs can use come first.
func (p *pool) strongestFirst(queue []*Run) (workers []*Worker) {
	users := map[*Worker]int{}
	for i := range p.state.Workers {
		w := &p.state.Workers[i]
		workers = append(workers, w)
		for _, r := range queue {
			if r.suits(w) {
				users[w]++
			}
		}
	}
	slices.SortStableFunc(workers, func(a, b *Worker) int { return cmp.Or(b.Threads-a.Threads, users[a]-users[b]) })
	return workers
}

// wants reports whether a worker suits a run, and is not set aside by it.
func (p *pool) wants(r *Run, w *Worker) bool {
	return r.suits(w) && (w.Run != r.Run || w.Evicted == "") && p.aside(r, w) == ""
}

// appetite is how many workers a run can use. A run that extracts features keeps the workers that it will train on.
func (r *Run) appetite() int {
	_, most := r.demand()
	if r.Spec.Trains() {
		return max(most, min(r.limit(), r.Spec.Lanes))
	}
	return most
}

// division is an allotment in the making.
type division struct {
	*pool
	left   []*Worker
	shares map[*Run][]*Worker
}

func (p *pool) newDivision(workers []*Worker) *division {
	return &division{pool: p, left: slices.Clone(workers), shares: map[*Run][]*Worker{}}
}

func (d *division) give(r *Run, workers ...*Worker) {
	d.shares[r] = append(d.shares[r], workers...)
	d.left = slices.DeleteFunc(d.left, func(w *Worker) bool { return slices.Contains(workers, w) })
}

// suffice reports whether a run can go on with some workers.
func (r *Run) suffice(workers []*Worker) bool {
	room := 0
	for _, w := range workers {
		room += r.capacity(w)
	}
	least, _ := r.demand()
	return len(workers) >= least && room >= r.Spec.Lanes
}

// agree reports whether two workers that suit a run would compute the same bits for it.
func (s *State) agree(r *Run, a, b *Worker) bool {
	if r.pinned() {
		return true
	}
	pair := []string{a.ID, b.ID}
	class := cmp.Or(r.RestoreKernel, s.kernelFor(r, pair))
	return a.Numerics == b.Numerics && s.lacking(pair, class) == nil
}

// minimum returns the fewest of the workers left with which a run can go on, or nil. Those that the run has set aside are its last resort.
func (d *division) minimum(r *Run) []*Worker {
	for _, usable := range []func(*Run, *Worker) bool{d.wants, (*Run).suits} {
		able := slices.DeleteFunc(slices.Clone(d.left), func(w *Worker) bool { return !usable(r, w) })
		slices.SortStableFunc(able, func(a, b *Worker) int { return r.capacity(b) - r.capacity(a) })
		for len(able) > 0 {
			var team, others []*Worker
			for i, w := range able {
				if d.state.agree(r, able[0], w) {
					if team = append(team, w); len(team) <= r.limit() && r.suffice(team) {
						return team
					}
				} else if i > 0 {
					others = append(others, w)
				}
			}
			able = others
		}
	}
	return nil
}

// grow gives a run its minimum, or else one more worker. It returns the threads that the run has gained.
func (d *division) grow(r *Run) (threads int) {
	var more []*Worker
	if share := d.shares[r]; len(share) == 0 {
		more = d.minimum(r)
	} else if len(share) < r.appetite() {
		if i := slices.IndexFunc(d.left, func(w *Worker) bool { return d.wants(r, w) && d.state.agree(r, share[0], w) }); i >= 0 {
			more = []*Worker{d.left[i]}
		}
	}
	d.give(r, more...)
	for _, w := range more {
		threads += max(1, w.Threads)
	}
	return threads
}

// topUp adds free workers to those that the runs have, and reports whether each run then has all that it can use.
func (d *division) topUp(queue []*Run) bool {
	for _, r := range queue {
		d.give(r, slices.DeleteFunc(d.working(r), func(w *Worker) bool { return !d.wants(r, w) })...)
	}
	for _, r := range queue {
		for d.grow(r) > 0 {
		}
		if len(d.shares[r]) < r.appetite() || !r.suffice(d.shares[r]) {
			return false
		}
	}
	return true
}

// divide shares the workers left between runs of one priority. The submitter with the fewest threads gets the next worker, for the first run that can
// use it. No run overtakes an earlier one of its submitter.
func (d *division) divide(runs []*Run) {
	threads := map[string]int{}
	for len(runs) > 0 && len(d.left) > 0 {
		r := slices.MinFunc(runs, func(a, b *Run) int { return threads[a.Submitter] - threads[b.Submitter] })
		switch gained := d.grow(r); {
		case gained > 0:
			threads[r.Submitter] += gained
		case len(d.shares[r]) == 0:
			runs = slices.DeleteFunc(runs, submittedBy(r.Submitter))
		default:
			runs = slices.DeleteFunc(runs, func(q *Run) bool { return q == r })
		}
	}
}

// minimiseMoves exchanges workers that are alike for all runs with a share, so that as many as possible stay where they are.
func (d *division) minimiseMoves(queue []*Run, workers []*Worker) {
	served := slices.DeleteFunc(slices.Clone(queue), func(r *Run) bool { return len(d.shares[r]) == 0 })
	kinds := map[*Worker]string{}
	for _, w := range workers {
		kind := fmt.Appendln(nil, w.Threads)
		for _, r := range served {
			share := d.shares[r]
			lanes := r.capacity(w)
			if even := (r.Spec.Lanes + len(share) - 1) / len(share); count(share, func(w *Worker) bool { return r.capacity(w) < even }) == 0 {
				lanes = min(lanes, even) // more memory makes no difference
			}
			kind = fmt.Appendln(kind, r.suits(w) && d.state.agree(r, share[0], w), d.wants(r, w), lanes)
		}
		kinds[w] = string(kind)
	}
	type slot struct {
		run  *Run
		kind string
	}
	open := map[slot]int{}
	for r, share := range d.shares {
		for _, w := range share {
			open[slot{r, kinds[w]}]++
		}
	}
	clear(d.shares)
	placed := map[*Worker]bool{}
	for _, prefers := range []func(*Run, *Worker) bool{
		func(r *Run, w *Worker) bool { return cmp.Or(w.Run, w.Task.Run) == r.Run },
		func(r *Run, w *Worker) bool { return cmp.Or(w.Run, w.Task.Run, w.Preparing) == r.Run },
		func(_ *Run, w *Worker) bool { return cmp.Or(w.Run, w.Task.Run) == "" },
		func(*Run, *Worker) bool { return true },
	} {
		for _, r := range served {
			for _, w := range workers {
				if at := (slot{r, kinds[w]}); !placed[w] && open[at] > 0 && prefers(r, w) {
					open[at]--
					d.shares[r], placed[w] = append(d.shares[r], w), true
				}
			}
		}
	}
}

// allows reports whether the allotment lets a run have a worker. A run keeps its members until they have saved a checkpoint, so that no step is lost.
func (p *pool) allows(r *Run, w *Worker) bool {
	return p.allotted == nil || p.allotted[w.ID] == r || w.Run == r.Run && (!r.Handover || len(r.Endings) < len(r.Plan.Members))
}

// quota is the number of workers that are allotted to a run.
func (p *pool) quota(r *Run) (n int) {
	for _, q := range p.allotted {
		if q == r {
			n++
		}
	}
	return n
}

// claimant returns a run to which another must hand over workers, or nil. An evaluation or a short run is not interrupted.
func (p *pool) claimant(r *Run) *Run {
	if r.Evaluating || r.Lease != "" {
		return nil
	}
	return p.allottee(r)
}

// allottee returns another run to which one of a run's workers is allotted, or nil.
func (p *pool) allottee(r *Run) *Run {
	for _, w := range p.own[r.Run] {
		if q := p.allotted[w.ID]; q != nil && q != r {
			return q
		}
	}
	return nil
}
