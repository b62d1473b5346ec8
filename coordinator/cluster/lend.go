package cluster

import (
	"slices"

	"pupil/internal/job/wire"
)

// Shards is how many workers a run's extraction could still use: its shards that are not stored, up to any limit. Before a worker has counted the
// images, and for the gathering, it is 1.
func (r *Run) Shards() int {
	l := &r.Look
	if r.Phase != Waiting || l.Done || r.Begun || !r.hasShards() {
		return 0
	}
	size := wire.ShardSize(l.Images)
	n := max(1, (l.Images-l.Seen+size-1)/size)
	if r.MaxWorkers > 0 && !r.ExtractOnAll {
		return min(n, r.MaxWorkers)
	}
	return n
}

// demand is how many workers a run needs to go on, and how many it could use.
func (r *Run) demand() (least, most int) {
	switch {
	case r.Phase.Over() || r.StopAsked:
		return 0, 0
	case r.Looking():
		return 1, r.Shards()
	case r.Shards() > 0:
		return r.MinWorkers, r.MinWorkers
	}
	return r.MinWorkers, min(r.limit(), max(r.Spec.Lanes, r.MinWorkers))
}

// lent returns the workers that an extracting run leaves to later runs as soon as they are free: up to half of those that it could have, and only
// while it keeps its MinWorkers. Later runs get them in their order, each only if it can then go on.
func (p *pool) lent(r *Run) map[string]bool {
	later := p.state.Runs[slices.IndexFunc(p.state.Runs, func(q Run) bool { return q.Run == r.Run })+1:]
	spare := append(slices.Clone(p.free), p.looking[r.Run]...) // the free ones first
	spare = slices.DeleteFunc(spare, func(w *Worker) bool { return !r.suits(w) })
	away := 0
	for i := range later {
		away += count(p.working(&later[i]), r.suits)
	}
	all := len(spare) + away
	budget := min(all/2, all-r.MinWorkers) - away

	lent := map[string]bool{}
	for i := 0; i < len(later) && budget > 0; i++ {
		q := &later[i]
		least, most := q.demand()
		has := len(p.working(q)) + count(p.free, func(w *Worker) bool { return q.suits(w) && !r.suits(w) })
		var prepared, others []*Worker
		for _, w := range spare {
			switch {
			case lent[w.ID] || !q.suits(w):
			case w.Preparing == q.Run && w.Task.Run == "":
				prepared = append(prepared, w)
			default:
				others = append(others, w)
			}
		}
		n := min(most-has, budget, len(prepared)+len(others))
		if n <= 0 || has+n < least {
			continue
		}
		for _, w := range append(prepared, others...)[:n] {
			lent[w.ID] = true
		}
		budget -= n
	}
	return lent
}

// working returns the workers that train a run or hold one of its shards.
func (p *pool) working(r *Run) []*Worker { return slices.Concat(p.own[r.Run], p.looking[r.Run]) }

func count(workers []*Worker, those func(*Worker) bool) (n int) {
	for _, w := range workers {
		if those(w) {
			n++
		}
	}
	return n
}
