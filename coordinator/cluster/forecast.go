package cluster

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// prospect is a run in a forecast. A fraction of a worker stands for turns on that worker.
type prospect struct {
	*Run
	least, most float64 // workers that the run needs, and that it can use
	work        float64 // seconds that one worker would still need
	partial     bool    // some of the work is unknown, and is left out
	share       float64 // workers that the run has at present

	started bool
	start   time.Duration // from now
	atLeast bool          // work that is unknown comes before the start
}

// forecast plays the queue to its end by the rules of allot, to find when each run gets workers. A run's speed is taken to be proportional to its workers.
func (p *pool) forecast(queue []*Run, left func(*Run) time.Duration) map[*Run]*prospect {
	all, usable := map[*Run]*prospect{}, map[*Worker]bool{}
	var open []*prospect
	for _, r := range queue {
		able, had := 0, len(p.working(r))
		for i := range p.state.Workers {
			if w := &p.state.Workers[i]; r.suits(w) && (w.Run == r.Run || r.backoff(w).Strikes < 2) {
				able, usable[w] = able+1, true
			}
		}
		if had == 0 && r.Plan != nil {
			had = len(r.Plan.Members)
		}
		least, _ := r.demand()
		all[r] = &prospect{
			Run: r, least: float64(least), most: float64(max(least, min(able, r.appetite()))),
			work: left(r).Seconds() * float64(had), partial: left(r) == 0 || r.Looking(),
		}
		open = append(open, all[r])
	}
	for now, partial := 0.0, false; len(open) > 0; {
		apportion(open, float64(len(usable)))
		first, span := -1, math.Inf(1)
		for i, x := range open {
			if x.share > 0 && !x.started {
				x.started, x.start, x.atLeast = true, time.Duration(now*float64(time.Second)), partial
			}
			if x.share > 0 && x.work/x.share < span {
				first, span = i, x.work/x.share
			}
		}
		if first < 0 {
			break
		}
		for _, x := range open {
			x.work = max(0, x.work-span*x.share)
		}
		now, partial = now+span, partial || open[first].partial
		open = slices.Delete(open, first, first+1)
	}
	return all
}

// apportion sets the shares of runs that are ordered by priority. The submitters of one priority get equal parts, as far as they can use them.
func apportion(runs []*prospect, workers float64) {
	const rounding = 1e-9
	for len(runs) > 0 {
		var submitters []string
		own, wanted := map[string][]*prospect{}, map[string]float64{}
		for priority := runs[0].Priority; len(runs) > 0 && runs[0].Priority == priority; runs = runs[1:] {
			x := runs[0]
			if own[x.Submitter] == nil {
				submitters = append(submitters, x.Submitter)
			}
			x.share, own[x.Submitter] = 0, append(own[x.Submitter], x)
			wanted[x.Submitter] += x.most
		}
		submitters = slices.DeleteFunc(submitters, func(name string) bool { return own[name][0].least > workers+rounding })
		slices.SortStableFunc(submitters, func(a, b string) int { return cmp.Compare(wanted[a], wanted[b]) })
		for i, name := range submitters {
			part := workers / float64(len(submitters)-i)
			for k, x := range own[name] {
				if k > 0 && x.least > part+rounding { // only a submitter's first run takes turns
					break
				}
				x.share = min(part, x.most)
				part, workers = part-x.share, workers-x.share
			}
		}
	}
}
