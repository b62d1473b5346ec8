package cluster

import (
	"fmt"
	"slices"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/job/wire"
)

// capacity is how many of a run's lanes fit into a worker's memory.
func (r *Run) capacity(w *Worker) int { return r.Need.Lanes(w.Memory, r.Spec.Lanes) }

// capacities returns the capacity of each of some workers.
func (s *State) capacities(r *Run, ids []string) []int {
	most := make([]int, len(ids))
	for i, id := range ids {
		if most[i] = r.Spec.Lanes; s.Worker(id) != nil {
			most[i] = r.capacity(s.Worker(id))
		}
	}
	return most
}

// room is how many of a run's lanes fit into the memory of some workers together.
func (s *State) room(r *Run, ids []string) (lanes int) {
	for _, n := range s.capacities(r, ids) {
		lanes += n
	}
	return lanes
}

// overloaded says whether a member of a run's plan has more lanes than fit into its memory.
func (s *State) overloaded(r *Run, member string) bool {
	return s.room(r, []string{member}) < len(r.Plan.Members[r.Plan.Rank(member)].Lanes)
}

// enough says whether a run can train on some workers.
func (s *State) enough(r *Run, ids []string) bool {
	return len(ids) >= r.MinWorkers && s.room(r, ids) >= r.Spec.Lanes
}

// tooLarge says why the cluster's workers, busy or not, lack the memory for a run; "": they do not, or there is none.
func (s *State) tooLarge(r *Run) string {
	if r.Need == (wire.Need{}) {
		return ""
	}
	var largest *Worker
	room, workers := 0, 0
	for i := range s.Workers {
		if w := &s.Workers[i]; r.compatible(w) {
			if workers++; workers <= r.limit() || r.MaxWorkers == 0 {
				room += r.capacity(w)
			}
			if largest == nil || w.Memory > largest.Memory {
				largest = w
			}
		}
	}
	if largest == nil || room >= r.Spec.Lanes {
		return ""
	}
	return fmt.Sprintf("the workers have memory for %d of the job's %s: it needs %s, and the largest worker, %s, has %s",
		room, plural.Count(r.Spec.Lanes, "lane"), r.Need, largest.ID, plural.Bytes(largest.Memory))
}

// hasStepped says whether the run has made a step since it was submitted or resumed.
func (r *Run) hasStepped() bool { return r.Begun && r.Position > max(0, r.Restore) }

const memoryAdvice = "add workers or memory and resume the run, or plan a smaller job with `coordinator init --memory`"

// decideTooLarge decides about a waiting run for which the workers lack the memory. One that has made steps waits for the workers that it had; one that
// has not fails after the join timeout.
func decideTooLarge(s *State, r *Run, why string, now time.Time, c Config) (Decision, string) {
	until := s.waitsSince(r).Add(c.JoinTimeout)
	switch {
	case r.hasStepped():
		return Decision{Kind: DoNothing, Run: r.Run}, why
	case now.Before(until):
		return Decision{Kind: DoWait, Run: r.Run, Until: until}, why
	}
	return r.conclude(Failed, why+"; "+memoryAdvice)
}

// Deaths counts how often in a row a run's workers have died without getting it further. Workers that die together count once.
type Deaths struct {
	Count    int       `json:"count"`
	First    time.Time `json:"first"`
	Last     time.Time `json:"last"`
	Progress int       `json:"progress"` // the run's steps and extracted images at the last death
	Cause    string    `json:"cause"`    // what is known of the last death
}

// countDeath notes that a worker has died at work on the run.
func (r *Run) countDeath(w *Worker, how string, at time.Time) {
	d, progress := &r.Deaths, r.Position+r.Look.Seen
	switch {
	case progress > d.Progress || d.Count == 0:
		d.Count, d.First = 0, at
	case !w.Joined.After(d.Last):
		return
	}
	doing := fmt.Sprintf("in step %d", r.Position+1)
	if w.Task.Run != "" {
		doing = "during a shard of images"
	}
	cause := fmt.Sprintf("worker %s was lost %s: %s. The likely cause is too little memory", w.ID, doing, how)
	if w.Memory > 0 {
		cause += ", of which it has " + plural.Bytes(w.Memory)
	}
	if r.Need != (wire.Need{}) && w.Task.Run == "" {
		cause += fmt.Sprintf("; the job needs at least %s", r.Need)
	}
	*d = Deaths{Count: d.Count + 1, First: d.First, Last: at, Progress: progress, Cause: cause}
}

// deadly says why a run is given up for its workers' deaths; "": it is not. A worker that has survived them all may still get further.
func (p *pool) deadly(r *Run) string {
	most, survivor := p.config.MaxDeaths, func(w *Worker) bool { return w.Joined.Before(r.Deaths.First) }
	if most == 0 || r.Deaths.Count < most || r.Position+r.Look.Seen > r.Deaths.Progress || slices.ContainsFunc(p.working(r), survivor) {
		return ""
	}
	return fmt.Sprintf("its workers died %d times in a row without getting further. The last time, %s. Check that worker's own output, then %s",
		r.Deaths.Count, r.Deaths.Cause, memoryAdvice)
}
