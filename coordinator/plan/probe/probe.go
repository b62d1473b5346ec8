// Package probe finds out how fast a cluster's workers and links are, from the times that the workers report for the steps of a short run.
package probe

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"pupil/coordinator/api"
	"pupil/coordinator/plan/recipe"
)

const (
	cold   = 3 // steps that are left out: workers take memory and connect in them
	enough = 3 // steps that are timed on each worker
	least  = 2 // if lanes move before that
)

// Stopwatch collects the steps of a run. Its zero value is ready.
type Stopwatch struct {
	timed      int // steps, on all workers
	generation uint64
	first      int                     // step at which the generation was first seen
	workers    map[string][]api.Worker // by id: one for each step that was seen
	steps      []float64               // seconds
}

// Add takes the run's status, and returns how many steps have been timed of those that it needs. Steps of different generations are never mixed.
func (s *Stopwatch) Add(r *api.Run) (timed, needed int) {
	moved := r.Generation != s.generation
	if s.timed >= enough || moved && s.timed >= least {
		s.timed = enough
		return enough, enough
	}
	if moved {
		*s = Stopwatch{generation: r.Generation, first: r.Step, workers: map[string][]api.Worker{}}
	}
	if len(r.Workers) < r.MinWorkers || r.StepSeconds == 0 {
		return s.timed, enough
	}
	s.timed = enough
	for _, w := range r.Workers {
		seen := s.workers[w.ID]
		fresh := w.Step > s.first+cold && (len(seen) == 0 || w.Step > seen[len(seen)-1].Step)
		if fresh && len(w.Lanes) > 0 && w.Compute > 0 && (w.Under > 0 || len(r.Workers) == 1) {
			s.workers[w.ID], s.steps = append(seen, w), append(s.steps, r.StepSeconds)
		}
		s.timed = min(s.timed, len(s.workers[w.ID]))
	}
	return s.timed, enough
}

// Timings returns each worker's step, in the order in which runs get workers. Add must have timed all that it needs.
//
// So few steps are noisy, and one worker that seems slow would shape the whole plan. A worker's lanes therefore count as typical of the cluster as far as
// any of its steps allows, but for one that has stalled.
//
// Workers report only the time of their lanes. The rest of a step, such as the update, is what the slowest one leaves unexplained, and the others are
// taken to spend the same share on it.
func (s *Stopwatch) Timings() (all []recipe.Timing) {
	lane := func(w api.Worker) float64 { return w.Compute / float64(len(w.Lanes)) }
	byLane := func(a, b api.Worker) int { return cmp.Compare(lane(a), lane(b)) }
	typical := median(slices.Collect(maps.Values(s.workers)), func(seen []api.Worker) float64 { return median(seen, lane) })
	slowest, exposed := 0.0, math.Inf(1)
	for _, id := range slices.Sorted(maps.Keys(s.workers)) {
		seen := s.workers[id]
		t := recipe.Timing{Threads: seen[0].Threads, Lanes: len(seen[0].Lanes)}
		t.Exchange = slices.MinFunc(seen, func(a, b api.Worker) int { return cmp.Compare(a.Under, b.Under) }).Under // noise only ever slows a link
		usual := slices.DeleteFunc(slices.Clone(seen), func(w api.Worker) bool { return lane(w) > 2*median(seen, lane) })
		own := min(max(typical, lane(slices.MinFunc(usual, byLane))), lane(slices.MaxFunc(usual, byLane)))
		t.Computing = own * float64(t.Lanes) / float64(min(t.Lanes, t.Threads))
		t.Exposed = median(seen, func(w api.Worker) float64 { return w.Exposed })
		slowest, exposed = max(slowest, t.Computing), min(exposed, t.Exposed)
		all = append(all, t)
	}
	step := median(s.steps, func(seconds float64) float64 { return seconds })
	for i := range all {
		all[i].Computing *= max(1, (step-exposed)/slowest)
	}
	return all
}

func median[T any](all []T, of func(T) float64) float64 {
	values := make([]float64, len(all))
	for i, v := range all {
		values[i] = of(v)
	}
	slices.Sort(values)
	return values[len(values)/2]
}
